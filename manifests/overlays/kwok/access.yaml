# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dra-kwok
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-kwok
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # What it keeps in memory. A rule about a kind that the cluster does not serve does no harm.
  - apiGroups: [""]
    resources: [nodes, pods]
    verbs: [get, list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [resourceslices]
    verbs: [get, list, watch]
  - apiGroups: [dra-scheduler.dev]
    resources: [instancetypes]
    verbs: [get, list, watch]
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims]
    verbs: [get, list, watch]
  # To check a NodePool's limits before a launch.
  - apiGroups: [karpenter.sh]
    resources: [nodepools]
    verbs: [get, list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses]
    verbs: [get, list, watch]
  # As a provider: launches NodeClaims, and takes the machines away again.
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims]
    verbs: [patch, delete]
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [create, delete]
  # As the kubelets of these machines.
  - apiGroups: [""]
    resources: [nodes/status, pods/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  - apiGroups: [storage.k8s.io]
    resources: [csinodes]
    verbs: [create]
  # As their DRA drivers.
  - apiGroups: [resource.k8s.io]
    resources: [resourceslices]
    verbs: [create, update, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dra-kwok
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-kwok
subjects:
  - kind: ServiceAccount
    name: dra-kwok
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: dra-kwok
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # A name cannot restrict the creation of an object.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [dra-kwok]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: dra-kwok
  namespace: kube-node-lease
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # The Leases by which nodes say that they are alive.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-kwok
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-kwok
subjects:
  - kind: ServiceAccount
    name: dra-kwok
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-kwok
  namespace: kube-node-lease
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-kwok
subjects:
  - kind: ServiceAccount
    name: dra-kwok
    namespace: dra-scheduler-system
