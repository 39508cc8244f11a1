# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dra-nodeclaims
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-nodeclaims
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # What it keeps in memory. A rule about a kind that the cluster does not serve does no harm.
  - apiGroups: [""]
    resources: [nodes, pods]
    verbs: [get, list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, resourceslices, devicetaintrules]
    verbs: [get, list, watch]
  - apiGroups: [karpenter.sh]
    resources: [nodepools, nodeclaims]
    verbs: [get, list, watch]
  - apiGroups: [dra-scheduler.dev]
    resources: [instancetypes]
    verbs: [get, list, watch]
  # Which labels of a node bring it a DaemonSet's pod.
  - apiGroups: [apps]
    resources: [daemonsets]
    verbs: [get, list, watch]
  # The life cycle: conditions, the finalizer, and the end of what does not come up.
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims]
    verbs: [patch, delete]
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims/status, nodepools/status]
    verbs: [patch]
  - apiGroups: [dra-scheduler.dev]
    resources: [instancetypes/status]
    verbs: [patch]
  # Labels, owner and taints of the nodes of NodeClaims.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [patch]
  # Clusters with OwnerReferencesPermissionEnforcement ask for these two before a Node gets its NodeClaim as an owner.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [delete]
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims/finalizers]
    verbs: [update]
  # Before a node goes its pods do: by the Eviction API, which heeds PodDisruptionBudgets, and where a termination grace
  # period is set, by deletion when it is over.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dra-nodeclaims
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-nodeclaims
subjects:
  - kind: ServiceAccount
    name: dra-nodeclaims
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: dra-nodeclaims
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
    resourceNames: [dra-nodeclaims]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-nodeclaims
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-nodeclaims
subjects:
  - kind: ServiceAccount
    name: dra-nodeclaims
    namespace: dra-scheduler-system
