# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dra-scheduler
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-scheduler
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # What it keeps in memory. A rule about a kind that the cluster does not serve does no harm.
  - apiGroups: [""]
    resources: [nodes, namespaces, pods, services, replicationcontrollers]
    verbs: [get, list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, resourceslices, resourceclaims, resourceclaimtemplates, devicetaintrules]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [persistentvolumes, persistentvolumeclaims]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csidrivers, csinodes, csistoragecapacities, volumeattachments]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.run.ai]
    resources: [bindrequests]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.x-k8s.io, scheduling.volcano.sh]
    resources: [podgroups]
    verbs: [get, list, watch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads]
    verbs: [get, list, watch]
  - apiGroups: [kai.scheduler]
    resources: [topologies]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses, podgroups, compositepodgroups, workloads]
    verbs: [get, list, watch]
  - apiGroups: [karpenter.sh]
    resources: [nodepools, nodeclaims]
    verbs: [get, list, watch]
  - apiGroups: [dra-scheduler.dev]
    resources: [instancetypes]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [daemonsets, deployments, replicasets, statefulsets]
    verbs: [get, list, watch]
  - apiGroups: [batch]
    resources: [jobs, cronjobs]
    verbs: [get, list, watch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.run.ai]
    resources: [queues]
    verbs: [get, list, watch]
  - apiGroups: [dra-scheduler.dev]
    resources: [queueusages]
    verbs: [get, list, watch]
  # Cluster Autoscaler's Events about pods. Without this rule, gangs do not see its launches.
  - apiGroups: [""]
    resources: [events]
    verbs: [list, watch]
  # Device hours by queue and namespace.
  - apiGroups: [dra-scheduler.dev]
    resources: [deviceusages]
    verbs: [get, list, watch, create, update]
  - apiGroups: [dra-scheduler.dev]
    resources: [dailyusages]
    verbs: [get, list, create, update, delete]
  # Places in line, for users of one namespace.
  - apiGroups: [dra-scheduler.dev]
    resources: [queueviews]
    verbs: [get, list, create, update, delete]
  # The templates of pods that ask for a fraction of a GPU.
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaimtemplates]
    verbs: [create, delete]
  # Past evictions of jobs, and those under way.
  - apiGroups: [dra-scheduler.dev]
    resources: [evictionrecords]
    verbs: [get, list, watch, create, update, delete]
  # What is held on each node, for the next scheduler.
  - apiGroups: [dra-scheduler.dev]
    resources: [holdsets]
    verbs: [get, list, watch, create, update, delete]
  # Decisions; one that failed is replaced by the next.
  - apiGroups: [scheduling.run.ai]
    resources: [bindrequests]
    verbs: [create, update, delete]
  # Pods that need no BindRequest. Not needed with DRA_BIND_REQUESTS=all.
  - apiGroups: [""]
    resources: [pods/binding]
    verbs: [create]
  # Nodes that are wanted, and the pods that wait for them.
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims]
    verbs: [create, patch, delete]
  # A taint on nodes that are to go, and annotations: autoscalers keep nodes with holds, and shards hand nodes over.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [patch]
  # NodeClaims are owned by their NodePool and block its deletion, which some clusters ask this permission for.
  - apiGroups: [karpenter.sh]
    resources: [nodepools/finalizers]
    verbs: [update]
  # Figures of queues and their past usage. It cannot change a quota.
  - apiGroups: [scheduling.run.ai]
    resources: [queues/status]
    verbs: [update]
  - apiGroups: [dra-scheduler.dev]
    resources: [queueusages/status]
    verbs: [update]
  # Why a group waits.
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups/status]
    verbs: [update]
  - apiGroups: [scheduling.k8s.io]
    resources: [podgroups/status, compositepodgroups/status]
    verbs: [patch]
  # Stale gangs. Not needed unless DRA_EVICTION=on.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # The condition PodScheduled.
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dra-scheduler
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-scheduler
subjects:
  - kind: ServiceAccount
    name: dra-scheduler
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: dra-scheduler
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
    resourceNames: [dra-scheduler]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-scheduler
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-scheduler
subjects:
  - kind: ServiceAccount
    name: dra-scheduler
    namespace: dra-scheduler-system
