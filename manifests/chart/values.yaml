image:
  # No image is published. Build one from the Dockerfile, push it, and name it here.
  repository: dra-scheduler
  # Empty: the chart's version.
  tag: ""
  # sha256:... Takes the place of the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# `helm upgrade` upgrades the CRDs. Helm never deletes them, since their objects would go with them.
crds:
  # InstanceType, QueueUsage, DeviceUsage, DailyUsage, QueueView, HoldSet and EvictionRecord.
  own: true
  # BindRequest, Queue, PodGroup and Topology. false where KAI Scheduler's definitions are installed.
  kai: true
  # NodePool and NodeClaim. false where Karpenter is installed.
  karpenter: true
  # The chart refuses to replace the CRDs that another program has installed, unless it is named here: kai, karpenter.
  replace: []

# The operator's settings, for all roles: `dra-operator --help` lists them. Quote "on" and "off".
# Durations are seconds, or have units: 30m, 1h30m.
settings:
  DRA_SCHEDULER_NAME: dra-scheduler
  # Switches features of DRA by the names of Kubernetes: DRAListTypeAttributes=true,DRAAdminAccess=false.
  DRA_FEATURE_GATES: ""
  # Pods are evicted, to be replaced, if a device has one of these taints: gpu.nvidia.com/xid,gpu.nvidia.com/gpu-lost.
  DRA_FAULT_TAINTS: ""
  # On a node, prefer devices that agree in these attributes, the nearest first. none turns that off.
  DRA_CLOSE_ATTRIBUTES: resource.kubernetes.io/pcieRoot,resource.kubernetes.io/numaNode=dra.net/numaNode
  DRA_LOG_FORMAT: json

# One Deployment a role. One replica works, the others watch and take over.
# A role may also have `settings` and `pod` of its own, whose keys replace those of all roles.
roles:
  scheduler:
    enabled: true
    replicas: 2
    resources:
      requests: {cpu: "1", memory: 512Mi}
      limits: {memory: 2Gi}
  binder:
    enabled: true
    replicas: 2
    resources:
      requests: {cpu: 500m, memory: 384Mi}
      limits: {memory: 2Gi}
  nodeclaims:
    enabled: true
    replicas: 2
    resources:
      requests: {cpu: 250m, memory: 384Mi}
      limits: {memory: 2Gi}
  podgroups:
    enabled: true
    replicas: 2
    resources:
      requests: {cpu: 250m, memory: 384Mi}
      limits: {memory: 2Gi}
  # Launches NodeClaims as Machines of Cluster API. Needs `clusterApi`.
  cluster-api:
    enabled: false
    replicas: 2
    resources:
      requests: {cpu: 100m, memory: 256Mi}
      limits: {memory: 1Gi}
  # A provider of simulated nodes, for test clusters.
  kwok:
    enabled: false
    replicas: 1
    resources:
      requests: {cpu: 250m, memory: 384Mi}
      limits: {memory: 2Gi}

# Further schedulers, each for the nodes, queues and pods with its name in the label kai.scheduler/node-pool
# (settings.DRA_SHARD_LABEL). roles.scheduler then keeps those without the label, and the other roles serve all.
# An entry has a `name`, and may have `replicas`, `resources`, `settings` and `pod` in place of the scheduler's.
shards: []

# The scheduler reads dcgm-exporter's metrics here, and marks the pods whose GPUs are idle.
prometheus:
  # Such as http://prometheus-operated.monitoring:9090. Empty: nothing is measured.
  url: ""
  # A Secret whose key `token` is sent as a bearer token.
  tokenSecret: ""
  # A ConfigMap whose key `ca.crt` verifies the server. Empty: the image's authorities.
  caConfigMap: ""
  # Such as X-Scope-OrgID. They show in the Deployment, so keep credentials in the Secret.
  headers: {}
  # Replaces the built-in query.
  query: ""

# For the role cluster-api.
clusterApi:
  # The Cluster object of this cluster, and its namespace in the management cluster. Required.
  cluster: ""
  namespace: ""
  # The kinds that are cloned from templates, such as [AWSMachine, KubeadmConfig]. Required.
  kinds: []
  # A Secret whose key `kubeconfig` leads to the management cluster. Empty: this cluster manages itself.
  kubeconfigSecret: ""

# For the pods of all roles.
pod:
  # For a system class, a ResourceQuota is added: GKE admits such pods only under one.
  priorityClassName: system-cluster-critical
  nodeSelector:
    kubernetes.io/os: linux
  tolerations: []
  affinity: {}
  labels: {}
  annotations: {}
  # Further variables, such as HTTPS_PROXY, as in a container.
  env: []
  # DRA_RECORD needs a writable volume.
  volumes: []
  volumeMounts: []

# Turns queues on, with a Queue for the pods that name none. The scheduler creates it when it starts, and never deletes it.
defaultQueue:
  enabled: false
  # -1 is unlimited. While the GPU quota is -1, the queue has what the other quotas leave, and borrows the rest.
  resources:
    gpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}

# An admission policy that warns of likely mistakes in a Queue, such as an edit that drops a quota. It refuses nothing.
queueWarnings:
  enabled: true

# KAI's PriorityClasses: train, build-preemptible, build and inference.
priorityClasses:
  enabled: false

# Also schedules the pods of default-scheduler, for a cluster without kube-scheduler.
soleScheduler:
  enabled: false
  # A control-plane node, for a replica that starts without any scheduler. Required.
  nodeName: ""
  # The port of the API server on that node.
  apiServerPort: 6443
  # The replica's own port, in the node's network.
  httpPort: 10269

# Admission policies that send pods with KAI's gpu-fraction or gpu-memory to the scheduler, give them a claim, and refuse
# malformed values. Where the cluster does not serve MutatingAdmissionPolicy, they refuse all such pods.
fractions:
  enabled: true

# An admission policy that lets the scheduler's new Jobs not count evictions as failures, and one that warns where that
# is not possible.
jobPolicy:
  enabled: true

# Admission policies that give the scheduler the new pods of namespaces with the label dra-scheduler.dev/opt-in=true, and
# the tenants' pods with devices. Left out where the cluster does not serve MutatingAdmissionPolicy.
optIn:
  enabled: true
  # One scheduler for the devices: while it is ready, it also takes the new pods of other namespaces that ask for a device
  # or a claim. They need no Queue and form no gang. true, false, or auto: wherever it is possible.
  allDevices: auto
  # The extended resources that count as devices, such as example.com/*. Empty: GPUs and other common accelerators.
  resources: []
  # The scheduler's own nodes: both are added to its new pods. A toleration has `key`, and may have `operator`, `value`
  # and `effect`. Refused where the policy is not served.
  nodeSelector: {}
  tolerations: []

# An admission policy that keeps tenants in their queues. The scheduler keeps all others out of these queues.
tenants:
  enabled: true
  # The policy applies to namespaces with this label. Its value is their queue.
  namespaceLabel: dra-scheduler.dev/queue
  # Queues that every namespace may use.
  sharedQueues: []
  # For so long at most, a pod that is evicted or deleted may keep its devices.
  maxGracePeriodSeconds: 3600

# The roles `edit` and `admin` may write PodGroups, and the kinds of other projects that the manual's examples use.
editRights:
  enabled: true

# Groups whose members may read Queues and Topologies, such as system:authenticated.
queueReaders: []

# The web view at one address, as the Service dra-view. Each user sees what the API server lets them list.
view:
  enabled: false
  # The address that users open, such as https://gpus.example.com/. Required.
  url: ""
  # token: your login proxy sends a bearer token that the API server accepts. headers: `proxy` names user and groups.
  login: token
  # Your login proxy as a container of the view's pod, with `image` and `ports`. The Service then leads to its first
  # port, and the view listens only on 127.0.0.1:8080. Its securityContext meets the Pod Security Standard restricted.
  proxy: {}
  # Further flags of `dra ui`, such as --user-prefix=oidc: or --shard=east. It gets the scheduler's settings anyway.
  args: []
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 4Gi}
  # Its keys replace those of `pod`.
  pod:
    priorityClassName: ""

# Lets the requests for Leases pass other service accounts' requests at a busy API server.
flowSchema:
  enabled: true
  priorityLevel: leader-election

# `helm uninstall` ends with a Job that takes the scheduler's marks off the nodes.
uninstallHook:
  # true, false, or auto: if Helm sees a kubelet when it installs or upgrades. Argo CD needs true.
  enabled: auto

# A headless Service for /metrics of all replicas.
service:
  enabled: true
  annotations: {}

# Lets only the pods of namespaces without a queue reach /metrics. It needs a network plugin that enforces it.
networkPolicy:
  enabled: true
  # Further peers, as in a NetworkPolicy, such as the ipBlock of a Prometheus outside the pods' network.
  from: []

monitoring:
  # These two need the CRDs of the Prometheus Operator, and the labels by which your Prometheus selects them.
  podMonitor:
    enabled: false
    interval: 30s
    labels: {}
  alerts:
    enabled: false
    labels: {}
  # A ConfigMap for the sidecar of Grafana's chart.
  dashboard:
    enabled: false
    labels:
      grafana_dashboard: "1"
