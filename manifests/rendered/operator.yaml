# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: v1
kind: Namespace
metadata:
  name: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
    pod-security.kubernetes.io/enforce: restricted
---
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
---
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
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dra-binder
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: dra-scheduler
      app.kubernetes.io/component: binder
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dra-nodeclaims
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: dra-scheduler
      app.kubernetes.io/component: nodeclaims
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dra-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: dra-scheduler
      app.kubernetes.io/component: podgroups
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dra-scheduler
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: dra-scheduler
      app.kubernetes.io/component: scheduler
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dra-binder
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dra-nodeclaims
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dra-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
---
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
kind: ClusterRole
metadata:
  name: dra-podgroups
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # Pods and their owners. A rule about a kind that the cluster does not serve does no harm.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  # The label of a namespace is the queue of workloads that name none.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [deployments, replicasets, statefulsets]
    verbs: [get, list, watch]
  - apiGroups: [batch]
    resources: [jobs, cronjobs]
    verbs: [get, list, watch]
  - apiGroups: [jobset.x-k8s.io]
    resources: [jobsets]
    verbs: [get, list, watch]
  - apiGroups: [trainer.kubeflow.org]
    resources: [trainjobs]
    verbs: [get, list, watch]
  - apiGroups: [leaderworkerset.x-k8s.io]
    resources: [leaderworkersets]
    verbs: [get, list, watch]
  - apiGroups: [disaggregatedset.x-k8s.io]
    resources: [disaggregatedsets]
    verbs: [get, list, watch]
  - apiGroups: [ray.io]
    resources: [rayclusters, rayjobs, rayservices]
    verbs: [get, list, watch]
  - apiGroups: [kubeflow.org]
    resources: [pytorchjobs, mpijobs, tfjobs, xgboostjobs, jaxjobs, paddlejobs]
    verbs: [get, list, watch]
  - apiGroups: [argoproj.io]
    resources: [workflows]
    verbs: [get, list, watch]
  - apiGroups: [serving.knative.dev]
    resources: [services]
    verbs: [get, list, watch]
  - apiGroups: [serving.kserve.io]
    resources: [llminferenceservices]
    verbs: [get, list, watch]
  - apiGroups: [grove.io]
    resources: [podcliquesets]
    verbs: [get, list, watch]
  - apiGroups: [scheduler.grove.io]
    resources: [podgangs]
    verbs: [get, list, watch]
  # The garbage collector deletes groups with their owners. The role deletes those of replicas and revisions that are gone for good.
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, create, patch]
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
kind: ClusterRole
metadata:
  name: dra-viewer
  labels:
    app.kubernetes.io/part-of: dra-scheduler
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  # No BindRequests: they name the victims of other namespaces.
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups]
    verbs: [get, list, watch]
  # Why a job was evicted, and where it waits. Whoever could delete a record would end the job's back-off.
  - apiGroups: [dra-scheduler.dev]
    resources: [evictionrecords, queueviews]
    verbs: [get, list, watch]
  # Without these, `dra` could not say which job a pod belongs to.
  - apiGroups: [scheduling.x-k8s.io, scheduling.volcano.sh]
    resources: [podgroups]
    verbs: [get, list, watch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads, localqueues]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-queue-reader
  labels:
    app.kubernetes.io/part-of: dra-scheduler
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  # These have no namespace, so only a ClusterRoleBinding grants them.
  - apiGroups: [scheduling.run.ai]
    resources: [queues]
    verbs: [get, list, watch]
  - apiGroups: [dra-scheduler.dev]
    resources: [queueusages, deviceusages, dailyusages]
    verbs: [get, list, watch]
  - apiGroups: [kai.scheduler]
    resources: [topologies]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-editor
  labels:
    app.kubernetes.io/part-of: dra-scheduler
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  # No status: a group's place in line and its conditions are the scheduler's. The policy for tenants checks the rest.
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups]
    verbs: [create, update, patch, delete, deletecollection]
  # The other projects' kinds in the manual's examples.
  - apiGroups: [jobset.x-k8s.io]
    resources: [jobsets]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [kubeflow.org]
    resources: [pytorchjobs]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [leaderworkerset.x-k8s.io]
    resources: [leaderworkersets]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [ray.io]
    resources: [rayjobs]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [resource.nvidia.com]
    resources: [computedomains]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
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
kind: ClusterRoleBinding
metadata:
  name: dra-podgroups
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-podgroups
subjects:
  - kind: ServiceAccount
    name: dra-podgroups
    namespace: dra-scheduler-system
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
kind: Role
metadata:
  name: dra-podgroups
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
    resourceNames: [dra-podgroups]
    verbs: [get, update]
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-podgroups
subjects:
  - kind: ServiceAccount
    name: dra-podgroups
    namespace: dra-scheduler-system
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
---
# Only its endpoints count, so it has no port.
apiVersion: v1
kind: Service
metadata:
  name: dra-scheduler-guests
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: dra-scheduler
    app.kubernetes.io/component: scheduler
---
apiVersion: v1
kind: Service
metadata:
  name: dra-scheduler-metrics
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # Every replica has metrics of its own, also one that is not ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: dra-scheduler
  ports:
    - name: http
      port: 8080
      targetPort: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dra-binder
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/component: binder
    app.kubernetes.io/name: dra-scheduler
    app.kubernetes.io/part-of: dra-scheduler
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: binder
      app.kubernetes.io/name: dra-scheduler
  template:
    metadata:
      labels:
        app.kubernetes.io/component: binder
        app.kubernetes.io/name: dra-scheduler
        app.kubernetes.io/part-of: dra-scheduler
    spec:
      serviceAccountName: dra-binder
      priorityClassName: system-cluster-critical
      # 10 s are what a stop takes at most.
      terminationGracePeriodSeconds: 20
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          # Replicas that a rolling update is about to remove do not count.
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: binder
              app.kubernetes.io/name: dra-scheduler
      securityContext:
        # The image names its user. OpenShift assigns another, and refuses a pod that names its own.
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: dra-scheduler:0.40.0
          imagePullPolicy: IfNotPresent
          env:
            - name: DRA_ROLES
              value: binder
            - name: DRA_LEADER_ELECT
              value: "true"
            - name: DRA_HTTP_ADDRESS
              value: ":8080"
            - name: DRA_CLOSE_ATTRIBUTES
              value: "resource.kubernetes.io/pcieRoot,resource.kubernetes.io/numaNode=dra.net/numaNode"
            - name: DRA_FAULT_TAINTS
              value: ""
            - name: DRA_FEATURE_GATES
              value: ""
            - name: DRA_LOG_FORMAT
              value: "json"
            - name: DRA_SCHEDULER_NAME
              value: "dra-scheduler"
          ports:
            - name: http
              containerPort: 8080
          # Ten minutes for a slow start. Not /readyz: a restart helps no replica that waits for a right or a CRD.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 384Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dra-nodeclaims
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/component: nodeclaims
    app.kubernetes.io/name: dra-scheduler
    app.kubernetes.io/part-of: dra-scheduler
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: nodeclaims
      app.kubernetes.io/name: dra-scheduler
  template:
    metadata:
      labels:
        app.kubernetes.io/component: nodeclaims
        app.kubernetes.io/name: dra-scheduler
        app.kubernetes.io/part-of: dra-scheduler
    spec:
      serviceAccountName: dra-nodeclaims
      priorityClassName: system-cluster-critical
      # 10 s are what a stop takes at most.
      terminationGracePeriodSeconds: 20
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          # Replicas that a rolling update is about to remove do not count.
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: nodeclaims
              app.kubernetes.io/name: dra-scheduler
      securityContext:
        # The image names its user. OpenShift assigns another, and refuses a pod that names its own.
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: dra-scheduler:0.40.0
          imagePullPolicy: IfNotPresent
          env:
            - name: DRA_ROLES
              value: nodeclaims
            - name: DRA_LEADER_ELECT
              value: "true"
            - name: DRA_HTTP_ADDRESS
              value: ":8080"
            - name: DRA_CLOSE_ATTRIBUTES
              value: "resource.kubernetes.io/pcieRoot,resource.kubernetes.io/numaNode=dra.net/numaNode"
            - name: DRA_FAULT_TAINTS
              value: ""
            - name: DRA_FEATURE_GATES
              value: ""
            - name: DRA_LOG_FORMAT
              value: "json"
            - name: DRA_SCHEDULER_NAME
              value: "dra-scheduler"
          ports:
            - name: http
              containerPort: 8080
          # Ten minutes for a slow start. Not /readyz: a restart helps no replica that waits for a right or a CRD.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 250m
              memory: 384Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dra-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/component: podgroups
    app.kubernetes.io/name: dra-scheduler
    app.kubernetes.io/part-of: dra-scheduler
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: podgroups
      app.kubernetes.io/name: dra-scheduler
  template:
    metadata:
      labels:
        app.kubernetes.io/component: podgroups
        app.kubernetes.io/name: dra-scheduler
        app.kubernetes.io/part-of: dra-scheduler
    spec:
      serviceAccountName: dra-podgroups
      priorityClassName: system-cluster-critical
      # 10 s are what a stop takes at most.
      terminationGracePeriodSeconds: 20
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          # Replicas that a rolling update is about to remove do not count.
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: podgroups
              app.kubernetes.io/name: dra-scheduler
      securityContext:
        # The image names its user. OpenShift assigns another, and refuses a pod that names its own.
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: dra-scheduler:0.40.0
          imagePullPolicy: IfNotPresent
          env:
            - name: DRA_ROLES
              value: podgroups
            - name: DRA_LEADER_ELECT
              value: "true"
            - name: DRA_HTTP_ADDRESS
              value: ":8080"
            - name: DRA_CLOSE_ATTRIBUTES
              value: "resource.kubernetes.io/pcieRoot,resource.kubernetes.io/numaNode=dra.net/numaNode"
            - name: DRA_FAULT_TAINTS
              value: ""
            - name: DRA_FEATURE_GATES
              value: ""
            - name: DRA_LOG_FORMAT
              value: "json"
            - name: DRA_SCHEDULER_NAME
              value: "dra-scheduler"
          ports:
            - name: http
              containerPort: 8080
          # Ten minutes for a slow start. Not /readyz: a restart helps no replica that waits for a right or a CRD.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 250m
              memory: 384Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dra-scheduler
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/component: scheduler
    app.kubernetes.io/name: dra-scheduler
    app.kubernetes.io/part-of: dra-scheduler
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: scheduler
      app.kubernetes.io/name: dra-scheduler
  template:
    metadata:
      labels:
        app.kubernetes.io/component: scheduler
        app.kubernetes.io/name: dra-scheduler
        app.kubernetes.io/part-of: dra-scheduler
    spec:
      serviceAccountName: dra-scheduler
      priorityClassName: system-cluster-critical
      # 10 s are what a stop takes at most.
      terminationGracePeriodSeconds: 20
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          # Replicas that a rolling update is about to remove do not count.
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: scheduler
              app.kubernetes.io/name: dra-scheduler
      securityContext:
        # The image names its user. OpenShift assigns another, and refuses a pod that names its own.
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: dra-scheduler:0.40.0
          imagePullPolicy: IfNotPresent
          env:
            - name: DRA_ROLES
              value: scheduler
            - name: DRA_LEADER_ELECT
              value: "true"
            - name: DRA_HTTP_ADDRESS
              value: ":8080"
            - name: DRA_CLOSE_ATTRIBUTES
              value: "resource.kubernetes.io/pcieRoot,resource.kubernetes.io/numaNode=dra.net/numaNode"
            - name: DRA_FAULT_TAINTS
              value: ""
            - name: DRA_FEATURE_GATES
              value: ""
            - name: DRA_LOG_FORMAT
              value: "json"
            - name: DRA_OPT_IN
              value: "{\"allDevices\":true}"
            - name: DRA_SCHEDULER_NAME
              value: "dra-scheduler"
          ports:
            - name: http
              containerPort: 8080
          # Ten minutes for a slow start. Not /readyz: a restart helps no replica that waits for a right or a CRD.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
---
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
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-fractions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # The policy for opting in, or a webhook, may set the scheduler's name later.
  reinvocationPolicy: IfNeeded
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    - name: scheduler-name
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"] || object.spec.schedulerName == 'default-scheduler'
    - name: annotated
      expression: >-
        ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices'].exists(key, object.metadata.?annotations[key].orValue('') != '')
  variables:
    - name: ours
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"] || object.spec.schedulerName != 'default-scheduler'
    - name: isGuest
      expression: >-
        object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true'
    - name: container
      expression: string(object.metadata.?annotations['gpu-fraction-container-name'].orValue(''))
    - name: count
      expression: string(object.metadata.?annotations['gpu-fraction-num-devices'].orValue(''))
    - name: fraction
      expression: string(object.metadata.?annotations['gpu-fraction'].orValue(''))
    - name: memory
      expression: string(object.metadata.?annotations['gpu-memory'].orValue(''))
    - name: containers
      expression: object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])
    # As a message quotes them: short, and on one line.
    - name: shown
      expression: >-
        [variables.fraction, variables.memory, variables.count, variables.container].map(text,
        "'" + (size(text) > 63 ? text.substring(0, 63) : text).replace('\n', '\\n') + "'")
    - name: problem
      expression: >-
        !variables.fraction.matches('^(0?[.]0*[1-9][0-9]*)?$') || !variables.fraction.matches('^(0?[.].{1,18})?$') ?
        'annotation gpu-fraction: expected a decimal number above 0 and below 1, such as 0.5, got ' + variables.shown[0] :
        !variables.memory.matches('^([1-9][0-9]{0,8})?$') ?
        'annotation gpu-memory: expected a whole number of MiB above 0, such as 2000, got ' + variables.shown[1] :
        !variables.count.matches('^([1-9]|[12][0-9]|3[0-2])?$') ?
        'annotation gpu-fraction-num-devices: expected a whole number from 1 to 32, got ' + variables.shown[2] :
        variables.fraction == '' && variables.memory == '' ?
        'expected the annotation gpu-fraction or gpu-memory, got only gpu-fraction-num-devices' :
        variables.fraction != '' && variables.memory != '' ?
        'expected the annotation gpu-fraction or gpu-memory, got both' :
        variables.containers.exists(one,
        one.?resources.limits['nvidia.com/gpu'].hasValue() || one.?resources.requests['nvidia.com/gpu'].hasValue()) ?
        'expected the annotation ' + (variables.memory == '' ? 'gpu-fraction' : 'gpu-memory') + ' or a request for nvidia.com/gpu, got both' :
        variables.container != '' && !variables.containers.exists(one, one.?name.orValue('') == variables.container) ?
        'annotation gpu-fraction-container-name: expected a container of the pod, got ' + variables.shown[3] : ''
    - name: template
      expression: >-
        (variables.fraction == '' ? 'gpu-memory-' + variables.memory :
        'gpu-fraction-' + (variables.fraction.startsWith('.') ? '0' : '') + variables.fraction) +
        (variables.count in ['', '1'] ? '' : '-x' + variables.count)
    - name: list
      expression: >-
        object.spec.?initContainers.orValue([]).exists(one, one.name == variables.container) ? 'initContainers' : 'containers'
    - name: candidates
      expression: >-
        variables.list == 'containers' ? object.spec.containers : object.spec.initContainers
    - name: index
      expression: >-
        variables.container == '' ? 0 : variables.candidates.map(one, string(one.name)).indexOf(variables.container)
    - name: claims
      expression: variables.candidates[variables.index].?resources.claims.orValue([])
    - name: path
      expression: >-
        '/spec/' + variables.list + '/' + string(variables.index)
    - name: env
      expression: variables.candidates[variables.index].?env.orValue([])
    # As under KAI. With gpu-memory the part depends on the card, which is not chosen yet.
    - name: portion
      expression: >-
        variables.env.exists(one, one.?name.orValue('') == 'GPU_PORTION') ? '' :
        (variables.fraction.startsWith('.') ? '0' : '') + variables.fraction
  mutations:
    # An ApplyConfiguration would fail for a pod that lists a variable or a port twice.
    # A malformed request is left to the validating policy, whose message is clear.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.ours || variables.isGuest || variables.problem != '' || size(object.spec.?containers.orValue([])) == 0 ||
          object.spec.?resourceClaims.orValue([]).exists(one, one.?name.orValue('') == 'gpu-fraction') ? [] :
          (has(object.spec.resourceClaims) ? [] : [JSONPatch{op: 'add', path: '/spec/resourceClaims', value: []}]) +
          [JSONPatch{op: 'add', path: '/spec/resourceClaims/-',
          value: {'name': 'gpu-fraction', 'resourceClaimTemplateName': string(variables.template)}}] +
          (size(variables.claims) > 0 ? [] : [JSONPatch{op: 'add', path: variables.path + '/resources/claims', value: []}]) +
          (variables.claims.exists(one, one.?name.orValue('') == 'gpu-fraction') ? [] :
          [JSONPatch{op: 'add', path: variables.path + '/resources/claims/-', value: {'name': 'gpu-fraction'}}]) +
          (variables.portion == '' ? [] :
          (size(variables.env) > 0 ? [] : [JSONPatch{op: 'add', path: variables.path + '/env', value: []}]) +
          [JSONPatch{op: 'add', path: variables.path + '/env/-',
          value: {'name': 'GPU_PORTION', 'value': string(variables.portion)}}])
---
# A pod keeps its scheduler for life, so a stranger's pod is taken only while a scheduler is ready.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-guests
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # An API server that has just started may not have listed the endpoints yet.
  failurePolicy: Ignore
  # Not the Deployment: after a reinstallation, the API server's copy of a kind that it does not watch anyway is frozen.
  paramKind: {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice}
  # A webhook may add a device later.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    # A mirror pod has a node.
    - name: undecided
      expression: object.spec.?nodeName.orValue('') == ''
    # A node needs its agents, such as the GPU's driver, whether or not the operator runs.
    - name: no-daemon
      expression: >-
        !object.metadata.?ownerReferences.orValue([]).exists(one, one.?controller.orValue(false) && one.?kind.orValue('') == 'DaemonSet')
  variables:
    - name: scheduler
      expression: >-
        "dra-scheduler"
    - name: allDevices
      expression: >-
        true
    - name: fractions
      expression: >-
        true
    - name: nodeSelector
      expression: >-
        {}
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    - name: tenants
      expression: >-
        true
    - name: tolerations
      expression: >-
        []
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(object.spec.?resourceClaims.orValue([])) > 0 ||
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    # A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
    - name: resourceNames
      expression: >-
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).map(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
        asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
    # Beside a request for a GPU, such an annotation may be just a note.
    - name: needsFraction
      expression: >-
        ['gpu-fraction', 'gpu-memory'].exists(key, object.?metadata.?annotations[?key].orValue('') != '') &&
        !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
    - name: isTenant
      expression: >-
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
    # by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
        (object.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        variables.resourceNames.exists(names, names.exists(name,
        name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
    # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
    - name: asks
      expression: >-
        variables.hasDevices || has(object.spec.schedulingGroup)
    # The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
    - name: isOperator
      expression: >-
        object.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
    # Pods of a tenant or a queue stay under its quota.
    - name: mark
      expression: >-
        object.spec.?schedulerName.orValue('default-scheduler') != 'default-scheduler' || request.namespace == 'kube-system' ||
        variables.isOperator || variables.exempt ? '' :
        namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ||
        variables.fractions && variables.needsFraction ||
        (variables.tenants || variables.allDevices) && variables.isTenant && variables.asks ? 'opted-in' :
        !variables.allDevices || object.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
        object.?metadata.?labels[?'kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
    # A binding has no parameter where the operator runs outside the cluster.
    - name: isServed
      expression: >-
        params == null || params.?endpoints.orValue(null) != null && params.endpoints.exists(one, one.?conditions.serving.orValue(true))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.isServed || variables.mark != 'guest' ? [] :
          (size(object.metadata.?annotations.orValue({})) > 0 ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +
          [JSONPatch{op: 'add', path: '/metadata/annotations/dra-scheduler.dev~1' + variables.mark, value: 'true'},
          JSONPatch{op: 'add', path: '/spec/schedulerName', value: variables.scheduler}]
---
# Kubernetes counts each evicted pod against the Job's backoffLimit, so one eviction of a gang would fail it for good.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-jobs
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  failurePolicy: Ignore
  # A webhook may set the scheduler's name later.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [jobs]
  matchConditions:
    - name: of-a-user
      expression: >-
        object.metadata.?ownerReferences.orValue([]).all(one, !one.?controller.orValue(false) || one.?kind.orValue('') == 'CronJob')
  variables:
    - name: names
      expression: >-
        ["dra-scheduler"]
    - name: allDevices
      expression: >-
        true
    - name: fractions
      expression: >-
        true
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    - name: tenants
      expression: >-
        true
    - name: job
      expression: >-
        object.spec
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(variables.job.template.spec.?resourceClaims.orValue([])) > 0 ||
        (variables.job.template.spec.?initContainers.orValue([]) + variables.job.template.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    # A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
    - name: resourceNames
      expression: >-
        (variables.job.template.spec.?initContainers.orValue([]) + variables.job.template.spec.?containers.orValue([])).map(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
        asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
    # Beside a request for a GPU, such an annotation may be just a note.
    - name: needsFraction
      expression: >-
        ['gpu-fraction', 'gpu-memory'].exists(key, variables.job.template.?metadata.?annotations[?key].orValue('') != '') &&
        !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
    - name: isTenant
      expression: >-
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
    # by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
        (variables.job.template.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        variables.resourceNames.exists(names, names.exists(name,
        name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
    # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
    - name: asks
      expression: >-
        variables.hasDevices || has(variables.job.template.spec.schedulingGroup)
    # The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
    - name: isOperator
      expression: >-
        variables.job.template.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
    # Pods of a tenant or a queue stay under its quota.
    - name: mark
      expression: >-
        variables.job.template.spec.?schedulerName.orValue('default-scheduler') != 'default-scheduler' || request.namespace == 'kube-system' ||
        variables.isOperator || variables.exempt ? '' :
        namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ||
        variables.fractions && variables.needsFraction ||
        (variables.tenants || variables.allDevices) && variables.isTenant && variables.asks ? 'opted-in' :
        !variables.allDevices || variables.job.template.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
        variables.job.template.?metadata.?labels[?'kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
    # Guests are evicted too.
    - name: ours
      expression: >-
        variables.job.template.spec.?schedulerName.orValue('default-scheduler') in variables.names || variables.mark != ''
    # The API server refuses a podFailurePolicy beside restartPolicy OnFailure.
    - name: acceptsRetries
      expression: >-
        variables.job.template.spec.?restartPolicy.orValue('') == 'Never' &&
        variables.job.?backoffLimit.orValue(6) > 0 && variables.job.?backoffLimitPerIndex.orValue(1) > 0
  mutations:
    # The API server allows no other podReplacementPolicy beside a podFailurePolicy, and has filled in its default already.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          has(object.spec.podFailurePolicy) || !variables.acceptsRetries || !variables.ours ? [] :
          [JSONPatch{op: 'add', path: '/spec/podReplacementPolicy', value: 'Failed'},
          JSONPatch{op: 'add', path: '/spec/podFailurePolicy', value: {'rules': [
          {'action': dyn('Ignore'), 'onPodConditions': dyn([{'type': 'DisruptionTarget', 'status': 'True'}])}]}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-opt-in
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  failurePolicy: Fail
  # A webhook may add a device later.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    # A mirror pod has a node.
    - name: undecided
      expression: object.spec.?nodeName.orValue('') == ''
    # A node needs its agents, such as the GPU's driver, whether or not the operator runs.
    - name: no-daemon
      expression: >-
        !object.metadata.?ownerReferences.orValue([]).exists(one, one.?controller.orValue(false) && one.?kind.orValue('') == 'DaemonSet')
  variables:
    - name: scheduler
      expression: >-
        "dra-scheduler"
    - name: allDevices
      expression: >-
        true
    - name: fractions
      expression: >-
        true
    - name: nodeSelector
      expression: >-
        {}
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    - name: tenants
      expression: >-
        true
    - name: tolerations
      expression: >-
        []
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(object.spec.?resourceClaims.orValue([])) > 0 ||
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    # A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
    - name: resourceNames
      expression: >-
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).map(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
        asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
    # Beside a request for a GPU, such an annotation may be just a note.
    - name: needsFraction
      expression: >-
        ['gpu-fraction', 'gpu-memory'].exists(key, object.?metadata.?annotations[?key].orValue('') != '') &&
        !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
    - name: isTenant
      expression: >-
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
    # by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
        (object.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        variables.resourceNames.exists(names, names.exists(name,
        name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
    # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
    - name: asks
      expression: >-
        variables.hasDevices || has(object.spec.schedulingGroup)
    # The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
    - name: isOperator
      expression: >-
        object.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
    # Pods of a tenant or a queue stay under its quota.
    - name: mark
      expression: >-
        object.spec.?schedulerName.orValue('default-scheduler') != 'default-scheduler' || request.namespace == 'kube-system' ||
        variables.isOperator || variables.exempt ? '' :
        namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ||
        variables.fractions && variables.needsFraction ||
        (variables.tenants || variables.allDevices) && variables.isTenant && variables.asks ? 'opted-in' :
        !variables.allDevices || object.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
        object.?metadata.?labels[?'kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
    - name: named
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"]
    # A guest has our name when this policy is invoked again, after dra-scheduler-guests.
    - name: ours
      expression: >-
        variables.mark == 'opted-in' || variables.named && !variables.isOperator && object.spec.schedulerName != 'default-scheduler'
    # A guest keeps all nodes that it had with kube-scheduler.
    - name: missingLabels
      expression: >-
        object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true' ? [] :
        dyn(variables.nodeSelector).filter(key, !object.spec.?nodeSelector[key].hasValue())
    - name: missingTolerations
      expression: >-
        dyn(variables.tolerations).filter(own, !object.spec.?tolerations.orValue([]).exists(one,
        one.?key.orValue('') == own.key && one.?operator.orValue('Equal') == own.?operator.orValue('Equal') &&
        one.?value.orValue('') == own.?value.orValue('') && one.?effect.orValue('') == own.?effect.orValue('') &&
        !has(one.tolerationSeconds)))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.ours ? [] :
          (variables.mark == '' ? [] :
          (size(object.metadata.?annotations.orValue({})) > 0 ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +
          [JSONPatch{op: 'add', path: '/metadata/annotations/dra-scheduler.dev~1' + variables.mark, value: 'true'},
          JSONPatch{op: 'add', path: '/spec/schedulerName', value: variables.scheduler}]) +
          (size(object.spec.?nodeSelector.orValue({})) > 0 ? [] : [JSONPatch{op: 'add', path: '/spec/nodeSelector', value: {}}]) +
          variables.missingLabels.map(key,
          JSONPatch{op: 'add', path: '/spec/nodeSelector/' + jsonpatch.escapeKey(key), value: dyn(variables.nodeSelector)[key]}) +
          (size(object.spec.?tolerations.orValue([])) > 0 ? [] : [JSONPatch{op: 'add', path: '/spec/tolerations', value: []}]) +
          variables.missingTolerations.map(one, JSONPatch{op: 'add', path: '/spec/tolerations/-', value: one})
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-fractions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-fractions
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-guests
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-guests
  paramRef:
    namespace: dra-scheduler-system
    selector:
      matchLabels:
        kubernetes.io/service-name: dra-scheduler-guests
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-jobs
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-jobs
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-opt-in
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-opt-in
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-fractions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    - name: scheduler-name
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"] || object.spec.schedulerName == 'default-scheduler'
    - name: annotated
      expression: >-
        ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices'].exists(key, object.metadata.?annotations[key].orValue('') != '')
  variables:
    - name: ours
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"] || object.spec.schedulerName != 'default-scheduler'
    - name: isGuest
      expression: >-
        object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true'
    - name: container
      expression: string(object.metadata.?annotations['gpu-fraction-container-name'].orValue(''))
    - name: count
      expression: string(object.metadata.?annotations['gpu-fraction-num-devices'].orValue(''))
    - name: fraction
      expression: string(object.metadata.?annotations['gpu-fraction'].orValue(''))
    - name: memory
      expression: string(object.metadata.?annotations['gpu-memory'].orValue(''))
    - name: containers
      expression: object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])
    # As a message quotes them: short, and on one line.
    - name: shown
      expression: >-
        [variables.fraction, variables.memory, variables.count, variables.container].map(text,
        "'" + (size(text) > 63 ? text.substring(0, 63) : text).replace('\n', '\\n') + "'")
    - name: problem
      expression: >-
        !variables.fraction.matches('^(0?[.]0*[1-9][0-9]*)?$') || !variables.fraction.matches('^(0?[.].{1,18})?$') ?
        'annotation gpu-fraction: expected a decimal number above 0 and below 1, such as 0.5, got ' + variables.shown[0] :
        !variables.memory.matches('^([1-9][0-9]{0,8})?$') ?
        'annotation gpu-memory: expected a whole number of MiB above 0, such as 2000, got ' + variables.shown[1] :
        !variables.count.matches('^([1-9]|[12][0-9]|3[0-2])?$') ?
        'annotation gpu-fraction-num-devices: expected a whole number from 1 to 32, got ' + variables.shown[2] :
        variables.fraction == '' && variables.memory == '' ?
        'expected the annotation gpu-fraction or gpu-memory, got only gpu-fraction-num-devices' :
        variables.fraction != '' && variables.memory != '' ?
        'expected the annotation gpu-fraction or gpu-memory, got both' :
        variables.containers.exists(one,
        one.?resources.limits['nvidia.com/gpu'].hasValue() || one.?resources.requests['nvidia.com/gpu'].hasValue()) ?
        'expected the annotation ' + (variables.memory == '' ? 'gpu-fraction' : 'gpu-memory') + ' or a request for nvidia.com/gpu, got both' :
        variables.container != '' && !variables.containers.exists(one, one.?name.orValue('') == variables.container) ?
        'annotation gpu-fraction-container-name: expected a container of the pod, got ' + variables.shown[3] : ''
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    # A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
    - name: resourceNames
      expression: >-
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).map(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
        asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
    # Beside a request for a GPU, such an annotation may be just a note.
    - name: needsFraction
      expression: >-
        ['gpu-fraction', 'gpu-memory'].exists(key, object.?metadata.?annotations[?key].orValue('') != '') &&
        !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
    - name: isTenant
      expression: >-
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
    # by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
        (object.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        variables.resourceNames.exists(names, names.exists(name,
        name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
  validations:
    - expression: >-
        !variables.ours || variables.isGuest || variables.problem == ''
      messageExpression: variables.problem
      message: the annotations that ask for a fraction of a GPU are malformed
    - expression: >-
        !variables.needsFraction || !variables.ours && variables.exempt ||
        object.spec.?resourceClaims.orValue([]).exists(one, one.name == 'gpu-fraction')
      message: >-
        this pod would get no GPU for its annotation gpu-fraction or gpu-memory, which needs Kubernetes 1.36 and a pod that
        dra-scheduler places. Ask for the GPU by a ResourceClaimTemplate instead. If another program serves the annotation,
        label the namespace with dra-scheduler.dev/exempt=true
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-jobs
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [jobs, cronjobs]
      - apiGroups: [jobset.x-k8s.io]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [jobsets]
  matchConditions:
    - name: of-a-user
      expression: >-
        object.metadata.?ownerReferences.orValue([]).all(one, !one.?controller.orValue(false) || one.?kind.orValue('') == 'CronJob')
    - name: has-jobs
      expression: >-
        request.resource.resource != 'jobsets' || size(object.spec.?replicatedJobs.orValue([])) > 0
  variables:
    - name: addsRule
      expression: >-
        true
    - name: kind
      expression: request.resource.resource
    - name: names
      expression: >-
        ["dra-scheduler"]
    - name: allDevices
      expression: >-
        true
    - name: fractions
      expression: >-
        true
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    - name: tenants
      expression: >-
        true
    - name: job
      expression: >-
        variables.kind == 'jobs' ? object.spec : variables.kind == 'cronjobs' ? object.spec.jobTemplate.spec :
        object.spec.replicatedJobs[size(object.spec.replicatedJobs) - 1].template.spec
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(variables.job.template.spec.?resourceClaims.orValue([])) > 0 ||
        (variables.job.template.spec.?initContainers.orValue([]) + variables.job.template.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    # A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
    - name: resourceNames
      expression: >-
        (variables.job.template.spec.?initContainers.orValue([]) + variables.job.template.spec.?containers.orValue([])).map(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
        asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
    # Beside a request for a GPU, such an annotation may be just a note.
    - name: needsFraction
      expression: >-
        ['gpu-fraction', 'gpu-memory'].exists(key, variables.job.template.?metadata.?annotations[?key].orValue('') != '') &&
        !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
    - name: isTenant
      expression: >-
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
    # by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
        (variables.job.template.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        variables.resourceNames.exists(names, names.exists(name,
        name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
    # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
    - name: asks
      expression: >-
        variables.hasDevices || has(variables.job.template.spec.schedulingGroup)
    # The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
    - name: isOperator
      expression: >-
        variables.job.template.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
    # Pods of a tenant or a queue stay under its quota.
    - name: mark
      expression: >-
        variables.job.template.spec.?schedulerName.orValue('default-scheduler') != 'default-scheduler' || request.namespace == 'kube-system' ||
        variables.isOperator || variables.exempt ? '' :
        namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ||
        variables.fractions && variables.needsFraction ||
        (variables.tenants || variables.allDevices) && variables.isTenant && variables.asks ? 'opted-in' :
        !variables.allDevices || variables.job.template.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
        variables.job.template.?metadata.?labels[?'kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
    # Guests are evicted too.
    - name: ours
      expression: >-
        variables.job.template.spec.?schedulerName.orValue('default-scheduler') in variables.names || variables.mark != ''
    # The API server refuses a podFailurePolicy beside restartPolicy OnFailure.
    - name: acceptsRetries
      expression: >-
        variables.job.template.spec.?restartPolicy.orValue('') == 'Never' &&
        variables.job.?backoffLimit.orValue(6) > 0 && variables.job.?backoffLimitPerIndex.orValue(1) > 0
    - name: isSafe
      expression: >-
        has(variables.job.podFailurePolicy) || !variables.ours || variables.kind == 'jobsets' && has(object.spec.failurePolicy) ||
        variables.kind == 'cronjobs' && variables.addsRule && variables.acceptsRetries
  validations:
    - expression: variables.isSafe
      message: >-
        an eviction counts as a failure, and can end this Job for good. To prevent that, set restartPolicy: Never and
        podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-queues
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [scheduling.run.ai]
        apiVersions: [v2]
        resources: [queues]
        operations: [CREATE, UPDATE, DELETE]
  variables:
    - name: before
      expression: "oldObject == null ? [] : oldObject.?spec.?deviceResources.orValue([])"
    - name: after
      expression: "object == null ? [] : object.?spec.?deviceResources.orValue([])"
    - name: undefined
      expression: >-
        variables.before.filter(old, (has(old.nodeSelector) || has(old.selectors) || has(old.deviceClasses)) &&
        !variables.after.exists(one, one.name == old.name &&
        (has(one.nodeSelector) || has(one.selectors) || has(one.deviceClasses)))).map(old, old.name)
    - name: limitsLeftOut
      expression: >-
        object == null || oldObject == null ? [] :
        (oldObject.?spec.?resources.?gpu.?limit.hasValue() &&
        double(oldObject.spec.resources.gpu.limit) >= 0.0 &&
        !object.?spec.?resources.?gpu.?limit.hasValue() ? ['gpu'] : []) +
        (oldObject.?spec.?resources.?cpu.?limit.hasValue() &&
        double(oldObject.spec.resources.cpu.limit) >= 0.0 &&
        !object.?spec.?resources.?cpu.?limit.hasValue() ? ['cpu'] : []) +
        (oldObject.?spec.?resources.?memory.?limit.hasValue() &&
        double(oldObject.spec.resources.memory.limit) >= 0.0 &&
        !object.?spec.?resources.?memory.?limit.hasValue() ? ['memory'] : []) +
        variables.before.filter(old, has(old.limit) && double(old.limit) >= 0.0 &&
        !variables.after.exists(one, one.name == old.name && has(one.limit))).map(old, string(old.name))
    - name: quotasLeftOut
      expression: >-
        object == null || oldObject == null ? [] :
        (oldObject.?spec.?resources.?gpu.?quota.hasValue() &&
        double(oldObject.spec.resources.gpu.quota) != 0.0 &&
        !object.?spec.?resources.?gpu.?quota.hasValue() ? ['gpu'] : []) +
        (oldObject.?spec.?resources.?cpu.?quota.hasValue() &&
        double(oldObject.spec.resources.cpu.quota) != 0.0 &&
        !object.?spec.?resources.?cpu.?quota.hasValue() ? ['cpu'] : []) +
        (oldObject.?spec.?resources.?memory.?quota.hasValue() &&
        double(oldObject.spec.resources.memory.quota) != 0.0 &&
        !object.?spec.?resources.?memory.?quota.hasValue() ? ['memory'] : []) +
        variables.before.filter(old, has(old.quota) && double(old.quota) != 0.0 &&
        !variables.after.exists(one, one.name == old.name && has(one.quota))).map(old, string(old.name))
  validations:
    - expression: size(variables.undefined) == 0
      messageExpression: >-
        'this removes the definition of ' + variables.undefined.map(name, string(name)).join(', ') +
        ': if a Queue still names it and none defines it, the old one stays in force and VALID turns False'
    - expression: size(variables.quotasLeftOut) == 0
      messageExpression: >-
        'this leaves out the quota of ' + variables.quotasLeftOut.join(', ') +
        ': a queue with running pods keeps the old one, and an idle queue loses it. To end a quota, write quota: 0'
    - expression: size(variables.limitsLeftOut) == 0
      messageExpression: >-
        'this leaves out the limit of ' + variables.limitsLeftOut.join(', ') + ': if you mean no limit, write limit: -1'
    - message: 'this leaves out parentQueue, so the queue leaves its parent: if you mean that, write parentQueue: ""'
      expression: >-
        object == null || oldObject == null || oldObject.?spec.?parentQueue.orValue('') == '' ||
        object.?spec.?parentQueue.hasValue()
    - message: "spec.resources.cpu is in millicores, and has an amount below 1000"
      expression: >-
        object == null ||
        [object.?spec.?resources.?cpu.?quota, object.?spec.?resources.?cpu.?limit].all(amount,
        !amount.hasValue() || double(amount.value()) <= 0.0 || double(amount.value()) >= 1000.0)
    - message: "spec.resources.memory is in MB, and has an amount below 1000"
      expression: >-
        object == null ||
        [object.?spec.?resources.?memory.?quota, object.?spec.?resources.?memory.?limit].all(amount,
        !amount.hasValue() || double(amount.value()) <= 0.0 || double(amount.value()) >= 1000.0)
    - message: "spec.resources.gpu has no limit and no quota, so no pod that needs gpu can start: write a quota, or limit: -1"
      expression: >-
        object == null || !object.?spec.?resources.?gpu.hasValue() || has(object.spec.resources.gpu.limit) ||
        has(object.spec.resources.gpu.quota) && double(object.spec.resources.gpu.quota) != 0.0 ||
        object.spec.?deviceResources.orValue([]).exists(one, has(one.quota) && double(one.quota) != 0.0)
    - message: "spec.resources.cpu has no limit and no quota, so no pod that needs cpu can start: write a quota, or limit: -1"
      expression: >-
        object == null || !object.?spec.?resources.?cpu.hasValue() || has(object.spec.resources.cpu.limit) ||
        has(object.spec.resources.cpu.quota) && double(object.spec.resources.cpu.quota) != 0.0
    - message: "spec.resources.memory has no limit and no quota, so no pod that needs memory can start: write a quota, or limit: -1"
      expression: >-
        object == null || !object.?spec.?resources.?memory.hasValue() || has(object.spec.resources.memory.limit) ||
        has(object.spec.resources.memory.quota) && double(object.spec.resources.memory.quota) != 0.0
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-tenants
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: dra-scheduler.dev/queue
          operator: Exists
    # Every kind that the scheduler takes a queue from.
    resourceRules:
      - apiGroups: [""]
        resources: [pods, replicationcontrollers]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["apps"]
        resources: [deployments, replicasets, statefulsets, daemonsets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["argoproj.io"]
        resources: [workflows]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["batch"]
        resources: [jobs, cronjobs]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["disaggregatedset.x-k8s.io"]
        resources: [disaggregatedsets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["grove.io"]
        resources: [podcliquesets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["jobset.x-k8s.io"]
        resources: [jobsets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["kubeflow.org"]
        resources: [pytorchjobs, mpijobs, tfjobs, xgboostjobs, jaxjobs, paddlejobs]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["leaderworkerset.x-k8s.io"]
        resources: [leaderworkersets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["ray.io"]
        resources: [rayclusters, rayjobs, rayservices]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["resource.k8s.io"]
        resources: [resourceclaims]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduler.grove.io"]
        resources: [podgangs]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduling.k8s.io"]
        resources: [workloads, podgroups, compositepodgroups]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduling.run.ai"]
        resources: [podgroups]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduling.volcano.sh"]
        resources: [podgroups]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduling.x-k8s.io"]
        resources: [podgroups]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["serving.knative.dev"]
        resources: [services]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["serving.kserve.io"]
        resources: [llminferenceservices]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["trainer.kubeflow.org"]
        resources: [trainjobs]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
  variables:
    - name: sharedQueues
      expression: >-
        []
    - name: sharesAll
      expression: >-
        '*' in variables.sharedQueues
    - name: own
      expression: >-
        string(namespaceObject.metadata.labels['dra-scheduler.dev/queue'])
    - name: allowed
      expression: >-
        variables.sharedQueues + ['', variables.own]
    # The queue of pods that name none.
    - name: ofNamespace
      expression: >-
        'dra-scheduler.dev/queue' in namespaceObject.metadata.labels ? string(namespaceObject.metadata.labels['dra-scheduler.dev/queue']) : ''
    # The common label `project` chooses a queue only in a namespace that has none.
    - name: queueLabels
      expression: >-
        variables.ofNamespace == '' ? ['kai.scheduler/queue', 'project'] : ['kai.scheduler/queue']
    - name: mayNameNone
      expression: >-
        variables.sharesAll || (variables.ofNamespace == '' ? 'default-queue' : variables.ofNamespace) in variables.allowed
    - name: isSemiPreemptible
      expression: >-
        oldObject != null && (oldObject.?spec.preemptibility.orValue('') == 'semi-preemptible' ||
        oldObject.metadata.?labels['kai.scheduler/preemptibility'].orValue('') == 'semi-preemptible' ||
        oldObject.?spec.?template.?metadata.?labels[?'kai.scheduler/preemptibility'].orValue('') == 'semi-preemptible')
    # Whoever may edit Queues decides on the terms anyway. It is asked last, so only for an edit that would be refused.
    - name: isAdministrator
      expression: >-
        authorizer.group('scheduling.run.ai').resource('queues').check('update').allowed()
    # The role podgroups only follows a workload, and the label of its namespace.
    - name: isGrouper
      expression: >-
        request.userInfo.username == 'system:serviceaccount:dra-scheduler-system:dra-podgroups'
    - name: named
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"]
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(object.spec.?resourceClaims.orValue([])) > 0 ||
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    - name: isPod
      expression: >-
        request.resource.resource == 'pods'
    # Only an administrator can label a namespace as one whose pods keep their scheduler.
    - name: isExempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true'
    # A workload's label counts only for pods that have not started. So it may come to mean the namespace's queue, if it
    # did so before, or named one that the namespace may no longer use.
    - name: isRelabelledHome
      expression: >-
        variables.ofNamespace != '' && variables.ofNamespace in variables.allowed &&
        !(request.resource.resource in ['pods', 'resourceclaims']) && (request.resource.resource != 'podgroups' || variables.isGrouper) &&
        [[object, oldObject].map(one, one.metadata.?labels['kai.scheduler/queue'].orValue(''))].all(pair,
        pair[0] in ['', variables.ofNamespace] && (pair[1] in ['', variables.ofNamespace] || !(pair[1] in variables.allowed)))
    # Volcano fills in the queue `default`, which names none of ours.
    - name: foreignQueues
      expression: >-
        (variables.queueLabels.map(key, string(object.metadata.?labels[key].orValue(''))) +
        [string(object.metadata.?annotations['dra-scheduler.dev/queue'].orValue('')),
        request.resource.group == 'scheduling.volcano.sh' && object.?spec.queue.orValue('') == 'default' ?
        '' : string(object.?spec.queue.orValue(''))]).filter(queue, !(queue in variables.allowed))
  validations:
    - message: this namespace may not use that queue
      messageExpression: >-
        'this namespace may not use that queue (' + variables.foreignQueues[0] + '); ' +
        (variables.own == '' ? 'it has none of its own' : 'its own is ' + variables.own)
      expression: >-
        oldObject != null || variables.sharesAll || size(variables.foreignQueues) == 0
    - message: queue, priority and preemptibility cannot be changed
      expression: >-
        oldObject == null ||
        (variables.queueLabels.all(key, object.metadata.?labels[key] == oldObject.metadata.?labels[key]) ||
        variables.isRelabelledHome) &&
        object.metadata.?annotations['dra-scheduler.dev/queue'] == oldObject.metadata.?annotations['dra-scheduler.dev/queue'] &&
        (object.?spec.queue == oldObject.?spec.queue ||
        variables.isGrouper && object.?spec.queue.orValue('') == variables.ofNamespace && variables.ofNamespace != '' &&
        variables.ofNamespace in variables.allowed) && (variables.isGrouper ||
        ['kai.scheduler/preemptibility', 'priorityClassName', 'ray.io/priority-class-name'].all(key,
        object.metadata.?labels[key] == oldObject.metadata.?labels[key]) &&
        ['priorityClassName', 'preemptibility'].all(key, object.?spec[key] == oldObject.?spec[key])) ||
        variables.isAdministrator
    - message: the annotation dra-scheduler.dev/max-run-time cannot be changed
      expression: >-
        oldObject == null ||
        object.metadata.?annotations['dra-scheduler.dev/max-run-time'] == oldObject.metadata.?annotations['dra-scheduler.dev/max-run-time'] ||
        variables.isAdministrator
    - message: the label dra-scheduler.dev/serves and the annotation dra-scheduler.dev/granted cannot be changed
      expression: >-
        oldObject == null ||
        object.metadata.?labels['dra-scheduler.dev/serves'] == oldObject.metadata.?labels['dra-scheduler.dev/serves'] &&
        object.metadata.?annotations['dra-scheduler.dev/granted'] == oldObject.metadata.?annotations['dra-scheduler.dev/granted'] ||
        variables.isAdministrator
    - message: only the role podgroups writes the annotations dra-scheduler.dev/former-queue, dra-scheduler.dev/named-queue, dra-scheduler.dev/moved, dra-scheduler.dev/named-class, dra-scheduler.dev/confirmed-for, dra-scheduler.dev/main-revision, dra-scheduler.dev/segments, dra-scheduler.dev/surge, dra-scheduler.dev/workload
      expression: >-
        request.resource.group != 'scheduling.run.ai' || variables.isGrouper ||
        ["dra-scheduler.dev/former-queue","dra-scheduler.dev/named-queue","dra-scheduler.dev/moved","dra-scheduler.dev/named-class","dra-scheduler.dev/confirmed-for","dra-scheduler.dev/main-revision","dra-scheduler.dev/segments","dra-scheduler.dev/surge","dra-scheduler.dev/workload"].all(key,
        object.metadata.?annotations[key] == (oldObject == null ? optional.none() : oldObject.metadata.?annotations[key])) ||
        variables.isAdministrator
    # Any other value is free, since Helm and others set this label on all that they create.
    - message: only the role podgroups marks a PodGroup as its own (label app.kubernetes.io/managed-by)
      expression: >-
        request.resource.group != 'scheduling.run.ai' || variables.isGrouper ||
        (object.metadata.?labels['app.kubernetes.io/managed-by'].orValue('') == 'dra-scheduler') ==
        (oldObject != null && oldObject.metadata.?labels['app.kubernetes.io/managed-by'].orValue('') == 'dra-scheduler') ||
        variables.isAdministrator
    - message: the minimum of a semi-preemptible job cannot be raised (annotation kai.scheduler/batch-min-member)
      expression: >-
        !variables.isSemiPreemptible ||
        [[object, oldObject].map(one, one.metadata.?annotations['kai.scheduler/batch-min-member'].orValue('1'))].all(pair,
        pair[0] == pair[1] || pair.all(text, text.matches('^[0-9]{1,9}$')) && int(pair[0]) < int(pair[1])) ||
        variables.isAdministrator
    - message: the minimum of a semi-preemptible PodGroup cannot be raised, nor its subgroups changed
      expression: >-
        !variables.isSemiPreemptible || request.resource.group != 'scheduling.run.ai' || variables.isGrouper ||
        object.?spec.subGroups == oldObject.?spec.subGroups && ['minMember', 'minSubGroup'].all(key,
        object.?spec[key] == oldObject.?spec[key] || object.?spec[key].orValue(2147483647) < oldObject.?spec[key].orValue(0)) ||
        variables.isAdministrator
    # A guest is charged to no queue.
    - message: pods in this namespace cannot be guests (annotation dra-scheduler.dev/guest)
      expression: >-
        !variables.isPod || object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') ==
        (oldObject == null ? '' : oldObject.metadata.?annotations['dra-scheduler.dev/guest'].orValue(''))
    # They come with the Binding, which is no update of the pod.
    - message: only the scheduler writes the annotations dra-scheduler.dev/granted, dra-scheduler.dev/queue, dra-scheduler.dev/max-run-time, dra-scheduler.dev/labelled-elsewhere
      expression: >-
        !variables.isPod || ["dra-scheduler.dev/granted","dra-scheduler.dev/queue","dra-scheduler.dev/max-run-time","dra-scheduler.dev/labelled-elsewhere"].all(key,
        object.metadata.?annotations[key] == (oldObject == null ? optional.none() : oldObject.metadata.?annotations[key])) ||
        variables.isAdministrator
    - message: a running pod cannot change its group (pod-group-name, scheduling.k8s.io/group-name, scheduling.x-k8s.io/pod-group, kueue.x-k8s.io/podset)
      expression: >-
        !variables.isPod || oldObject == null || !variables.named || oldObject.spec.?nodeName.orValue('') == '' ||
        ["pod-group-name","scheduling.k8s.io/group-name","scheduling.x-k8s.io/pod-group","kueue.x-k8s.io/podset"].all(key, object.metadata.?labels[key] == oldObject.metadata.?labels[key] &&
        object.metadata.?annotations[key] == oldObject.metadata.?annotations[key]) ||
        variables.isAdministrator
    # Its devices would be charged to nobody, or pass the queue's quota and limit.
    - message: >-
        a pod with devices in this namespace needs the schedulerName of dra-scheduler and no nodeName,
        unless the namespace has the label dra-scheduler.dev/exempt
      expression: >-
        !variables.isPod || oldObject != null || variables.named && object.spec.?nodeName.orValue('') == '' ||
        !variables.hasDevices || variables.isExempt || variables.isAdministrator
    # A node's agents pass pauses, reservations and maintenance.
    - message: a pod with devices in this namespace cannot belong to a DaemonSet or a Node
      expression: >-
        !variables.isPod || oldObject != null && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences ||
        !object.metadata.?ownerReferences.orValue([]).exists(one, one.kind in ['DaemonSet', 'Node']) ||
        !variables.hasDevices || variables.isExempt || variables.isAdministrator
    - message: a pod with devices in this namespace may have a terminationGracePeriodSeconds of at most 3600
      expression: >-
        !variables.isPod || oldObject != null || object.spec.?terminationGracePeriodSeconds.orValue(0) <= 3600 ||
        !variables.hasDevices || variables.isAdministrator
    # Its label counts only while no pod or group owns it.
    - message: the owners of a claim that names a queue cannot be changed
      expression: >-
        request.resource.resource != 'resourceclaims' || oldObject == null ||
        !object.metadata.?labels['kai.scheduler/queue'].hasValue() ||
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences || variables.isAdministrator
    # The scheduler takes a pod with a claim for one with devices, whose start, run time and grant protect its gang.
    - message: a claim in this namespace must request a device
      expression: >-
        request.resource.resource != 'resourceclaims' || oldObject != null ||
        [dyn(object.?spec.?devices.?requests.orValue([]))].all(requests, requests != null && size(requests) > 0) ||
        variables.isAdministrator
    # A label on the owner is not enough: without it, a pending pod falls to its namespace's queue, or to default-queue.
    - message: pods in this namespace need the label kai.scheduler/queue
      expression: >-
        oldObject != null || !variables.isPod || !variables.named ||
        object.metadata.?labels['kai.scheduler/queue'].orValue('') != '' || variables.mayNameNone
    # The role's relays have no queue, and no members.
    - message: a PodGroup in this namespace needs spec.queue
      expression: >-
        oldObject != null || request.resource.group != 'scheduling.run.ai' || variables.isGrouper ||
        object.?spec.queue.orValue('') != '' || variables.mayNameNone
---
# A pod that ignores SIGTERM keeps its devices for the grace period of its deletion.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-tenant-deletions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: dra-scheduler.dev/queue
          operator: Exists
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [pods]
        operations: [DELETE]
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [pods/eviction]
        operations: [CREATE]
  variables:
    - name: seconds
      expression: >-
        object == null ? request.options.?gracePeriodSeconds.orValue(0) : object.?deleteOptions.gracePeriodSeconds.orValue(0)
  validations:
    - message: a pod in this namespace may be given a grace period of at most 3600 seconds
      expression: >-
        variables.seconds <= 3600 ||
        oldObject != null && variables.seconds <= oldObject.spec.?terminationGracePeriodSeconds.orValue(0) ||
        authorizer.group('scheduling.run.ai').resource('queues').check('update').allowed()
---
# The scheduler keeps other namespaces' waiting pods out of a tenant's queue. But it believes what a running pod says.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-tenant-neighbours
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: dra-scheduler.dev/queue
          operator: DoesNotExist
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
    resourceRules:
      - apiGroups: [""]
        resources: [pods]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: scheduler-name
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"]
  variables:
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(object.spec.?resourceClaims.orValue([])) > 0 ||
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    - name: isAdministrator
      expression: >-
        authorizer.group('scheduling.run.ai').resource('queues').check('update').allowed()
  validations:
    - message: only the scheduler writes the annotations dra-scheduler.dev/granted and dra-scheduler.dev/queue
      expression: >-
        ['dra-scheduler.dev/granted', 'dra-scheduler.dev/queue'].all(key,
        object.metadata.?annotations[key] == (oldObject == null ? optional.none() : oldObject.metadata.?annotations[key])) ||
        !variables.hasDevices || variables.isAdministrator
    # Where this scheduler is the only one, such pods as a driver's validator have its name without having chosen it.
    - message: a pod with devices that names this scheduler cannot have a nodeName. Choose its node by a nodeSelector
      expression: >-
        oldObject != null || object.spec.?nodeName.orValue('') == '' || !variables.hasDevices ||
        object.spec.schedulerName == 'default-scheduler' && !object.metadata.?labels['kai.scheduler/queue'].hasValue() ||
        variables.isAdministrator
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-fractions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-fractions
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-jobs
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-jobs
  validationActions: [Warn]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-queues
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-queues
  validationActions: [Warn]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-tenants
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-tenants
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-tenant-deletions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-tenant-deletions
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-tenant-neighbours
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-tenant-neighbours
  validationActions: [Deny]
