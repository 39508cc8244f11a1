apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# The base and the kwok provider, which simulates machines for NodePools of the group dra-scheduler.dev. For test clusters.
resources:
  - ../../base
  - access.yaml
  - kwok.yaml
