# Generated from manifests/chart by `python -m dra_manifests`.
# /metrics needs no login, and shows the queues, namespaces and usage of all teams.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dra-scheduler-metrics
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: dra-scheduler
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: http, protocol: TCP}
      from:
        - namespaceSelector:
            matchExpressions:
              - {key: dra-scheduler.dev/queue, operator: DoesNotExist}
