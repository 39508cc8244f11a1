# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: dra-scheduler-critical-pods
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # GKE admits pods of the system classes only where a quota covers them. It is to limit nobody in a shared namespace.
  hard:
    pods: 1M
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: ["system-cluster-critical"]
