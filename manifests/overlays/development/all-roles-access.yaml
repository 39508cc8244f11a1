# The rights of the other roles for the scheduler's account, which the one process runs with.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dra-all-roles
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-binder
subjects:
  - kind: ServiceAccount
    name: dra-scheduler
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-all-roles
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-binder
subjects:
  - kind: ServiceAccount
    name: dra-scheduler
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dra-all-roles-nodeclaims
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-nodeclaims
subjects:
  - kind: ServiceAccount
    name: dra-scheduler
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-all-roles-nodeclaims
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-nodeclaims
subjects:
  - kind: ServiceAccount
    name: dra-scheduler
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dra-all-roles-podgroups
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-podgroups
subjects:
  - kind: ServiceAccount
    name: dra-scheduler
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-all-roles-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-podgroups
subjects:
  - kind: ServiceAccount
    name: dra-scheduler
    namespace: dra-scheduler-system
