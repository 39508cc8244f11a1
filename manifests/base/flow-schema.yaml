# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: dra-scheduler-leases
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # Otherwise a renewal queues with the requests of all service accounts, and overload costs the leadership.
  priorityLevelConfiguration:
    name: leader-election
  # After Kubernetes' own leader election (100 and 200), before its catch-all for service accounts (9000).
  matchingPrecedence: 250
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            namespace: dra-scheduler-system
            name: "*"
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: [get, create, update]
          namespaces: [dra-scheduler-system]
