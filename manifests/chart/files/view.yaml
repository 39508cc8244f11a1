# Generated from the code by `python -m dra_manifests`.
flags:
  DRA_AUTOSCALER: --autoscaler=
  DRA_BATCH_IDLE_SECONDS: --batch-idle-seconds=
  DRA_BATCH_MAX_SECONDS: --batch-max-seconds=
  DRA_BUDGETS: --budgets=
  DRA_CLOSE_ATTRIBUTES: --close-attributes=
  DRA_COOLDOWN_SECONDS: --cooldown-seconds=
  DRA_CYCLE_PODS: --cycle-pods=
  DRA_DEFAULT_SPREAD: --default-spread=
  DRA_EVICTION: --eviction=
  DRA_EVICTION_BRAKE: --eviction-brake=
  DRA_FAULT_CONDITIONS: --fault-conditions=
  DRA_FAULT_LIMIT_PERCENT: --fault-limit-percent=
  DRA_FAULT_TAINTS: --fault-taints=
  DRA_FEATURE_GATES: --feature-gates=
  DRA_GATE_TIMEOUT_SECONDS: --gate-timeout-seconds=
  DRA_GPU: --gpu=
  DRA_HARD_POD_AFFINITY_WEIGHT: --hard-pod-affinity-weight=
  DRA_IGNORE_PREFERRED_TERMS_OF_EXISTING_PODS: --ignore-preferred-terms-of-existing-pods
  DRA_KUEUE_FRACTIONS: --kueue-fractions=
  DRA_MAINTENANCE_LEAD_SECONDS: --maintenance-lead-seconds=
  DRA_NODECLAIMS: --nodeclaims=
  DRA_OPT_IN: --opt-in=
  DRA_POD_CONSOLIDATION: --pod-consolidation=
  DRA_PREFER: --prefer=
  DRA_QUOTA_REMAINDER: --quota-remainder=
  DRA_READY_SECONDS: --ready-seconds=
  DRA_RECLAIM_DELAY_SECONDS: --reclaim-delay-seconds=
  DRA_REPLACEMENT_SECONDS: --replacement-seconds=
  DRA_REPUBLISH_TIMEOUT_SECONDS: --republish-timeout-seconds=
  DRA_RESERVATION_SECONDS: --reservation-seconds=
  DRA_SCHEDULER_NAME: --scheduler-name=
  DRA_SCORING: --scoring=
  DRA_SHARD_LABEL: --shard-label=
  DRA_SHARED_QUEUES: --shared-queues=
  DRA_STALENESS_SECONDS: --staleness-seconds=
reads:
  ? ''
  : - nodes
    - namespaces
    - persistentvolumes
    - persistentvolumeclaims
    - services
    - replicationcontrollers
    - pods
    - events
  apps:
  - replicasets
  - statefulsets
  - deployments
  - daemonsets
  batch:
  - cronjobs
  - jobs
  dra-scheduler.dev:
  - queueusages
  - deviceusages
  - dailyusages
  - holdsets
  - instancetypes
  - evictionrecords
  - queueviews
  kai.scheduler:
  - topologies
  karpenter.sh:
  - nodepools
  - nodeclaims
  kueue.x-k8s.io:
  - workloads
  - localqueues
  policy:
  - poddisruptionbudgets
  resource.k8s.io:
  - deviceclasses
  - resourceslices
  - resourceclaims
  - resourceclaimtemplates
  - devicetaintrules
  scheduling.k8s.io:
  - priorityclasses
  - workloads
  - compositepodgroups
  - podgroups
  scheduling.run.ai:
  - podgroups
  - queues
  - bindrequests
  scheduling.volcano.sh:
  - podgroups
  scheduling.x-k8s.io:
  - podgroups
  storage.k8s.io:
  - storageclasses
  - csidrivers
  - csinodes
  - csistoragecapacities
  - volumeattachments
