# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dra-binder
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-binder
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # What it keeps in memory. A rule about a kind that the cluster does not serve does no harm.
  - apiGroups: [""]
    resources: [nodes, pods, persistentvolumes, persistentvolumeclaims]
    verbs: [get, list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, resourceslices, resourceclaims, resourceclaimtemplates]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.run.ai]
    resources: [bindrequests]
    verbs: [get, list, watch]
  # Special claims are created and deleted, finalizers set and removed.
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims]
    verbs: [create, update, patch, delete]
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims/status]
    verbs: [update, patch]
  # Since Kubernetes 1.36 allocation and reservedFor need this as well, and it counts only when granted for the whole
  # cluster: a RoleBinding is not enough.
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims/binding]
    verbs: [update, patch]
  # The claimRef of a chosen volume, and the selected node of a claim that is to be provisioned.
  - apiGroups: [""]
    resources: [persistentvolumes, persistentvolumeclaims]
    verbs: [patch]
  # The special claim that kubelet may read.
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods/binding]
    verbs: [create]
  # Nobody is evicted for a gang whose special claims a quota would refuse.
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  # Victims. The Eviction API never violates a PodDisruptionBudget, so a victim that a budget does not protect is deleted.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  - apiGroups: [scheduling.run.ai]
    resources: [bindrequests/status]
    verbs: [patch]
  - apiGroups: [scheduling.run.ai]
    resources: [bindrequests]
    verbs: [delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dra-binder
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-binder
subjects:
  - kind: ServiceAccount
    name: dra-binder
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: dra-binder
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
    resourceNames: [dra-binder]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-binder
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-binder
subjects:
  - kind: ServiceAccount
    name: dra-binder
    namespace: dra-scheduler-system
