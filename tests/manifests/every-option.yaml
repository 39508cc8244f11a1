# Values that turn every option of the chart on.
image: {repository: registry.example.com/dra, tag: 1234567, pullSecrets: [registry]}
settings:
  DRA_SCHEDULER_NAME: dra-scheduler, kai-scheduler
  DRA_EVICTION: "off"
  DRA_BUDGETS: best-effort
  DRA_COOLDOWN_SECONDS: 0.5
  DRA_STALENESS_SECONDS: 86400
  DRA_DISRUPTION: false
  DRA_BACKOFF_LIMIT: 0
  DRA_LOG_LEVEL: warning
  DRA_OWNER_KINDS: Rollout=argoproj.io/v1alpha1/rollouts
roles:
  scheduler:
    replicas: 3
    resources: {limits: {memory: 8Gi}}
    settings: {DRA_LOG_LEVEL: debug, DRA_RECORD: /recordings}
    pod:
      volumes: [{name: recordings, emptyDir: {}}]
      volumeMounts: [{name: recordings, mountPath: /recordings}]
  binder: {replicas: 1}
  kwok: {enabled: true}
  cluster-api: {enabled: true}
prometheus:
  url: https://mimir.example.com/prometheus
  tokenSecret: mimir-token
  caConfigMap: mimir-ca
  headers: {X-Scope-OrgID: gpus, X-Note: "one, two"}
  query: max by (UUID, pod, namespace) (max_over_time(use{site="a"}[$window]))
clusterApi: {cluster: gpu, namespace: default, kinds: [AWSMachine, KubeadmConfig]}
pod:
  tolerations: [{key: CriticalAddonsOnly, operator: Exists}]
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 1, preference: {matchExpressions: [{key: system, operator: Exists}]}}
  labels: {team: platform}
  annotations: {example.com/owner: platform}
  env: [{name: NO_PROXY, value: "*"}]
defaultQueue: {enabled: true, resources: {gpu: {quota: 2}}}
priorityClasses: {enabled: true}
soleScheduler: {enabled: true, nodeName: control-plane-1}
tenants: {enabled: true, sharedQueues: []}
uninstallHook: {enabled: true}
queueReaders: [system:authenticated]
view:
  enabled: true
  url: https://gpus.example.com/
  login: headers
  args: ["--group-prefix=oidc:"]
  proxy: {image: registry.example.com/oauth2-proxy, ports: [{containerPort: 4180}]}
service: {annotations: {prometheus.io/scrape: "true"}}
monitoring:
  podMonitor: {enabled: true, labels: {release: prometheus}}
  alerts: {enabled: true, labels: {release: prometheus}}
  dashboard: {enabled: true}
