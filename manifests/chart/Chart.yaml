apiVersion: v2
name: dra-scheduler
description: A Kubernetes scheduler for DRA devices, with queues, gangs and node provisioning.
type: application
# The -0 admits the versions of managed clusters, such as v1.34.1-eks-1.
kubeVersion: ">=1.34.0-0"
keywords: [scheduler, dra, gpu]
# `python -m dra_manifests` copies both from dra_scheduling.__version__.
version: 0.40.0
appVersion: 0.40.0
