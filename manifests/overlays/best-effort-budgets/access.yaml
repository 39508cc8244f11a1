# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-binder-delete-victims
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # The Eviction API never violates a budget, so such a victim has to be deleted.
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dra-binder-delete-victims
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-binder-delete-victims
subjects:
  - kind: ServiceAccount
    name: dra-binder
    namespace: dra-scheduler-system
