# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: v1
kind: Namespace
metadata:
  name: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
    pod-security.kubernetes.io/enforce: restricted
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
  # Victims. Only with DRA_BUDGETS=best-effort may it delete them against a PodDisruptionBudget.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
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
    resources: [deviceclasses, resourceslices]
    verbs: [get, list, watch]
  - apiGroups: [karpenter.sh]
    resources: [nodepools, nodeclaims]
    verbs: [get, list, watch]
  - apiGroups: [dra-scheduler.dev]
    resources: [instancetypes]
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
  # The garbage collector deletes groups with their owners.
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups]
    verbs: [get, list, watch, create, patch]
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
  # Nodes that are to go take no pods any more (a taint), and autoscalers keep those with holds (annotations).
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
  # The mark that a scheduler has been ready, which optIn.allDevices waits for.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingadmissionpolicybindings]
    resourceNames: [dra-scheduler-opt-in]
    verbs: [get, patch]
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
  # Nobody gets to write them this way: whoever can create a BindRequest places pods on any node.
  - apiGroups: [scheduling.run.ai]
    resources: [bindrequests, podgroups]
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
          image: dra-scheduler:0.32.0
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
          image: dra-scheduler:0.32.0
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
          image: dra-scheduler:0.32.0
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
          image: dra-scheduler:0.32.0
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
        ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices'].exists(key, object.metadata.?annotations[key].orValue('') != '') &&
        object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') != 'true'
  variables:
    - name: ours
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"] || object.spec.schedulerName != 'default-scheduler'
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
          !variables.ours || variables.problem != '' || size(object.spec.?containers.orValue([])) == 0 ||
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
        - {key: dra-scheduler.dev/opt-in, operator: In, values: ["true"]}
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
    # The options, which `dra install` writes and `dra doctor` reads.
    - name: allDevices
      expression: >-
        false
    - name: nodeSelector
      expression: >-
        {}
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    - name: tolerations
      expression: >-
        []
    # allDevices waits until a scheduler has marked the binding. The binding of a release before 0.21.0 needs no mark:
    # it has no params, and a later generation once it has got them.
    - name: ready
      expression: >-
        false
    - name: named
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"]
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(object.spec.?resourceClaims.orValue([])) > 0 ||
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
    - name: asks
      expression: >-
        variables.hasDevices || has(object.spec.schedulingGroup)
    # The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
    - name: isOperator
      expression: >-
        object.metadata.?labels['app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
    # Only HAMi serves these, and its webhook skips a pod that has a scheduler.
    - name: needsHami
      expression: >-
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'].exists(name,
        name in asked && string(asked[name]) != '0')))
    # A tenant cannot leave its quota by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        (object.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || variables.needsHami) &&
        !namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # The server fills in default-scheduler before admission. Pods of a tenant or a queue stay under its quota.
    - name: mark
      expression: >-
        object.spec.schedulerName != 'default-scheduler' || variables.exempt ? '' :
        namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ? 'opted-in' :
        !variables.allDevices || !variables.ready || object.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue() ||
        object.metadata.?labels['kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
    - name: ours
      expression: >-
        !variables.isOperator && (variables.mark != '' || variables.named && object.spec.schedulerName != 'default-scheduler')
    # A guest keeps all nodes that it had with kube-scheduler.
    - name: missingLabels
      expression: >-
        variables.mark == 'guest' || object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true' ? [] :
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
  name: dra-scheduler-opt-in
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-opt-in
  # The same with all options: a change of this spec would count as the scheduler's mark.
  paramRef: {name: dra-scheduler-opt-in, parameterNotFoundAction: Allow}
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
        object.spec.schedulerName in ["dra-scheduler"]
    - name: annotated
      expression: >-
        ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices'].exists(key, object.metadata.?annotations[key].orValue('') != '') &&
        object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') != 'true'
  variables:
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
  validations:
    - expression: variables.problem == ''
      messageExpression: variables.problem
      message: the annotations that ask for a fraction of a GPU are malformed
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
        operations: [CREATE, UPDATE]
  validations:
    - message: "spec.resources.gpu has no limit and no quota, so no pod that needs gpu can start: write a quota, or limit: -1"
      expression: >-
        !object.?spec.?resources.?gpu.hasValue() || has(object.spec.resources.gpu.limit) ||
        has(object.spec.resources.gpu.quota) && double(object.spec.resources.gpu.quota) != 0.0 ||
        object.spec.?deviceResources.orValue([]).exists(one, has(one.quota) && double(one.quota) != 0.0)
    - message: "spec.resources.cpu has no limit and no quota, so no pod that needs cpu can start: write a quota, or limit: -1"
      expression: >-
        !object.?spec.?resources.?cpu.hasValue() || has(object.spec.resources.cpu.limit) ||
        has(object.spec.resources.cpu.quota) && double(object.spec.resources.cpu.quota) != 0.0
    - message: "spec.resources.memory has no limit and no quota, so no pod that needs memory can start: write a quota, or limit: -1"
      expression: >-
        !object.?spec.?resources.?memory.hasValue() || has(object.spec.resources.memory.limit) ||
        has(object.spec.resources.memory.quota) && double(object.spec.resources.memory.quota) != 0.0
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
  name: dra-scheduler-queues
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-queues
  validationActions: [Warn]
