# Generated from manifests/chart by `python -m dra_manifests`.
# KAI's names and values. Jobs below 100 are preemptible. Helm keeps the classes, since workloads may still name them.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: train
  labels:
    app.kubernetes.io/part-of: dra-scheduler
  annotations:
    helm.sh/resource-policy: keep
value: 50
description: Training. May run above quota, and may be evicted.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: build-preemptible
  labels:
    app.kubernetes.io/part-of: dra-scheduler
  annotations:
    helm.sh/resource-policy: keep
value: 75
description: Interactive work. May run above quota, and may be evicted.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: build
  labels:
    app.kubernetes.io/part-of: dra-scheduler
  annotations:
    helm.sh/resource-policy: keep
value: 100
description: Interactive work. Runs within quota only, and is not evicted.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: inference
  labels:
    app.kubernetes.io/part-of: dra-scheduler
  annotations:
    helm.sh/resource-policy: keep
value: 125
description: Serving. Runs within quota only, and is not evicted.
