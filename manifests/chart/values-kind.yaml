# For kind, or another cluster of one node with four cores: one replica of each role, with small requests.
# helm upgrade --install dra-scheduler manifests/chart -n dra-scheduler-system --create-namespace -f manifests/chart/values-kind.yaml
roles:
  scheduler:
    replicas: 1
    resources:
      requests: {cpu: 250m}
  binder:
    replicas: 1
    resources:
      requests: {cpu: 100m}
  nodeclaims:
    replicas: 1
    resources:
      requests: {cpu: 50m}
  podgroups:
    replicas: 1
    resources:
      requests: {cpu: 50m}
