# Each world has one obstacle for the pod or gang `job` of queue b. Unless a case says otherwise, the queues a and b have
# a quota of 4 GPUs each, the node n has 8, and `job` wants 4. Without the obstacle (`mended`) the job gets its room.
- name: quotas that add up to more than the cluster
  world: {quotas: {a: 8}, pods: {x: &eight {gpus: 1, queue: a, runs: {n: 8}}}}
  cause: QuotasExceedCluster
  detail: the gpu quotas add up to 12, but the cluster has 8
  mended: {quotas: {a: 4}}
- name: an unlimited quota
  world: {quotas: {a: -1}, pods: {x: *eight}}
  cause: QuotasExceedCluster
  detail: the gpu quotas include an unlimited one
  mended: {quotas: {a: 4}}
- name: a pod within its GPU quota that takes all CPUs, of which nobody has written a quota
  world: {pods: {x: {gpus: 1, cpu: 30, queue: a, runs: n}, job: {cpu: 4}}}
  cause: QuotasExceedCluster
  detail: the cpu quotas include an omitted or unlimited one
  mended: {pods: {x: {cpu: 28}}}
- name: a gang that is larger than the cluster
  world: {quotas: {b: 16}, groups: {job: {min: 3, queue: b}}, pods: {job: {group: job, count: 3}}}
  cause: NoSuitableNode
  detail: it would not fit on empty nodes
  mended: {nodes: {m: {gpus: 4}}}
- name: a pod that asks for more CPUs than the cluster has
  world: {pods: {job: {cpu: 320}}}
  cause: NoSuitableNode
  detail: Insufficient cpu
  mended: {pods: {job: {cpu: 32}}}
- name: a parent that cannot reclaim for a second child
  world:
    nodes: {n: {gpus: 12}}
    quotas: {top: 4, a: {quota: 4, parent: top}, b: {quota: 4, parent: top}, c: {quota: 4, weight: 9}}
    pods: {x: {gpus: 4, queue: a, runs: n}, y: {gpus: 1, queue: c, runs: {n: 8}}}
  cause: QuotasExceedParent
  detail: the gpu quotas below top add up to 8, but it has 4
  mended: {quotas: {top: 8}}
- name: a pod of another scheduler
  world: {pods: {x: {gpus: 4, queue: a, runs: n}, y: {gpus: 1, runs: n, spec: {schedulerName: default-scheduler}}}}
  cause: OtherScheduler
  detail: pod default/y of default-scheduler
  mended: {pods: {y: null}}
- name: non-preemptible pods above a lowered quota
  world: {pods: {x: {gpus: 6, queue: a, runs: n, is: non-preemptible}}}
  cause: ProtectedAboveQuota
  detail: pod default/x may not be evicted
  mended: {pods: {x: {is: preemptible}}}
- name: a guest that ran before the upgrade
  world: {pods: {x: {gpus: 8, runs: n, started: 9000, metadata: &guest {annotations: {dra-scheduler.dev/guest: "true"}}}}}
  cause: FormerTerms
  detail: held without a quota by pod default/x, and cannot be reclaimed from pods older than DRA_QUOTA_REMAINDER
  mended: {pods: {x: {started: 1000}}}
- name: a pod without a queue that ran before the upgrade
  world: {quotas: {default-queue: -1}, pods: {x: {gpus: 8, runs: n, started: 9000}}}
  cause: FormerTerms
  mended: {pods: {x: {started: 1000}}}
- name: a guest without the remainder
  world: {pods: {x: {gpus: 8, runs: n, metadata: *guest}}}
  settings: {remainder: false}
  cause: FormerTerms
  detail: with DRA_QUOTA_REMAINDER off
  mended: {}
- name: the default queue without the remainder
  world: {quotas: {default-queue: -1}, pods: {x: {gpus: 8, runs: n}}}
  settings: {remainder: false}
  cause: FormerTerms
  mended: {}
- name: a non-preemptible guest above the remainder
  world:
    pods:
      x: {gpus: 8, runs: n, metadata: {annotations: {dra-scheduler.dev/guest: "true", dra-scheduler.dev/granted: non-preemptible}}}
  cause: ProtectedAboveQuota
  mended: {pods: {x: {metadata: {annotations: {dra-scheduler.dev/granted: preemptible}}}}}
- name: a budget for guests
  settings: &respect {budgets: respect}
  world: {budgets: {all: 0}, pods: {x: {gpus: 8, runs: n, metadata: *guest, budget: all}}}
  cause: DisruptionBudget
  mended: {budgets: {all: 1}}
- name: pods within quota on every node
  world: &split
    nodes: {n: {gpus: 4}, m: {gpus: 4}}
    pods: {x: {gpus: 2, queue: a, runs: {n: 1, m: 1}}}
  cause: Fragmentation
  detail: such as pod default/x-
  mended: {pods: {x: {runs: {n: 2, m: 0}}}}
- name: the same with a device plugin, and pods that no search looks at
  world:
    nodes: {n: {gpus: null, has: {nvidia.com/gpu: 4}}, m: {cpu: 32, has: {nvidia.com/gpu: 4}}}
    pods: {x: {gpus: 1, by: plugin, queue: a, priority: 100, runs: {n: 2, m: 2}}, job: {by: plugin}}
  cause: Fragmentation
  detail: such as pods default/x-
- name: an idle node with a taint, beside pods within quota
  world: {nodes: {n: {gpus: 4}, m: {gpus: 4, taints: ["repair:NoSchedule"]}}, pods: {x: {gpus: 4, queue: a, runs: n}}}
  cause: QuotasExceedCluster
  detail: can use only 4 of the cluster's 8; node m has room, but a taint that it does not tolerate
  mended: {nodes: {m: {taints: null}}}
- name: quotas that count on devices which the job does not select, on the same node
  world:
    nodes: {n: {gpus: null}}
    slices: [{name: n, pool: n, node: n, devices: [{name: g0, is: &big {size: big}}, {name: g1, is: *big}, {name: g2, is: *big}, {name: g3, is: *big}, {name: g4, is: &small {size: small}}, {name: g5, is: *small}]}]
    quotas: {a: 2}
    pods:
      x: {gpus: 1, queue: a, runs: {n: 3}}
      job: {gpus: 0, wants: {requests: [{name: r, class: gpu.nvidia.com, count: 3, where: ['device.attributes["a"].size == "big"']}]}}
  cause: QuotasExceedCluster
  detail: the gpu quotas add up to 6, but the job can use only 4 of the cluster's 6
  mended: {quotas: {a: 1}}
- name: quotas that count on nodes which the job does not select
  world:
    nodes: &models {n: {labels: {model: h100}}, m: {gpus: 2}}
    quotas: {a: 6}
    pods: {x: *eight, job: &h100 {selector: {model: h100}}}
  cause: QuotasExceedCluster
  detail: the gpu quotas add up to 10, but the job can use only 8 of the cluster's 10
  mended: {quotas: {a: 4}}
- name: quotas that count on a device plugin's node with too few CPUs for the job
  world:
    nodes: {n: {gpus: null, has: {nvidia.com/gpu: 4}}, m: {cpu: 2, has: {nvidia.com/gpu: 4}}}
    pods: {x: {gpus: 1, by: plugin, queue: a, runs: {n: 2}}, job: {by: plugin, cpu: 4}}
  cause: QuotasExceedCluster
  detail: can use only 4 of the cluster's 8
  mended: {nodes: {m: {cpu: 32}}}
- name: enough that suits the job is free in two places, beside devices that do not
  world:
    nodes: {n: {gpus: 4, labels: {model: h100}}, m: {gpus: 4, labels: {model: h100}}, o: {gpus: 4}}
    quotas: {a: 8}
    pods: {x: {gpus: 2, queue: a, runs: {n: 1, m: 1, o: 2}}, job: *h100}
  cause: Fragmentation
  mended: {pods: {x: {runs: {n: 2, m: 0}}}}
- name: enough that suits the job is borrowed in two places, beside devices that do not
  world:
    nodes: {n: {gpus: 4, labels: {model: h100}}, m: {gpus: 4, labels: {model: h100}}, o: {gpus: 2}}
    quotas: {c: 0}
    pods: {x: {gpus: 2, queue: a, runs: {n: 1, m: 1}}, y: {gpus: 2, queue: c, runs: {n: 1, m: 1}}, job: *h100}
  cause: Fragmentation
- name: enough is free, on nodes that are each too small
  world: {nodes: {n: {gpus: 4}, m: {gpus: 2}, o: {gpus: 2}}, pods: {x: {gpus: 4, queue: a, runs: n}}}
  cause: Fragmentation
- name: a taint on the only node
  world: {nodes: {n: {taints: ["repair:NoSchedule"]}}}
  cause: NoSuitableNode
  detail: repair
  mended: {nodes: {n: {taints: null}}}
- name: a budget for pods that are within quota anyway
  world: {nodes: {n: {gpus: 4}, m: {gpus: 4}}, budgets: {all: 0}, pods: {x: {gpus: 2, queue: a, runs: {n: 1, m: 1}, budget: all}}}
  cause: Fragmentation
  mended: {pods: {x: {runs: {n: 2, m: 0}}}}
- name: a label that no node has, in a full cluster
  world: {quotas: {a: 8}, pods: {x: *eight, job: {selector: {model: h100}}}}
  cause: NoSuitableNode
  detail: it would not fit on empty nodes
  mended: {nodes: {m: {gpus: 4, labels: {model: h100}}}}
- name: a pod that is larger than any node
  world: {nodes: {n: {gpus: 3}, m: {gpus: 3}, o: {gpus: 3}}, pods: {x: {gpus: 1, queue: a, runs: n}}}
  cause: NoSuitableNode
  mended: {nodes: {m: {gpus: 4}}}
- name: cpu that the daemons leave to nobody
  world: {pods: {job: {cpu: 32}, agent: {daemon: agent, runs: n, spec: {schedulerName: default-scheduler}}}}
  cause: NoSuitableNode
  detail: Insufficient cpu
  mended: {pods: {job: {cpu: 31}}}
- name: a cordoned node
  world: {nodes: {n: {gpus: 4}, m: {gpus: 4, spec: {unschedulable: true}}}, pods: {x: {gpus: 4, queue: a, runs: n}}}
  cause: NodesUnavailable
  detail: node m is cordoned
  mended: {nodes: {m: {spec: {unschedulable: false}}}}
- name: a cordoned node that the job names, full of pods within quota
  world:
    nodes: {n: {gpus: 4}, m: &cordoned {gpus: 4, labels: &host {kubernetes.io/hostname: m}, spec: {unschedulable: true}}}
    pods: {x: &on_m {gpus: 4, queue: a, runs: m}, job: {selector: *host}}
  cause: NodesUnavailable
  detail: node m is cordoned
- name: a full cordoned node that the job does not depend on
  world: {nodes: {a: *cordoned, n: {gpus: 4}}, quotas: {a: 8}, pods: {x: {gpus: 4, queue: a, runs: {a: 1, n: 1}}}}
  cause: QuotasExceedCluster
- name: a node that the job names, full of pods within quota
  world: {nodes: {n: {gpus: 4}, m: {gpus: 4, labels: *host}}, pods: {x: *on_m, job: {selector: *host}}}
  cause: Fragmentation
  remedy: let the job use other nodes
  mended: {pods: {job: {selector: null}}}
- name: the same by affinity
  world:
    nodes: {n: {gpus: 4}, m: {gpus: 4}}
    pods:
      x: *on_m
      job: {spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [m]}]}]}}}}}
  cause: Fragmentation
  remedy: let the job use other nodes
- name: quotas by model that fit, and a job for a rack of another model
  world:
    nodes:
      n: {gpus: 2, labels: {rack: r}}
      m: {gpus: 2, labels: {rack: r}}
      o: {gpus: 4, labels: {model: big}}
      p: {gpus: 4, labels: {model: small}}
    quotas:
      a: {spec: {deviceResources: [{name: big, nodeSelector: {model: big}, quota: 2}, {name: small, nodeSelector: {model: small}, quota: 2}]}}
      b: {spec: {deviceResources: [{name: big, quota: 2}, {name: small, quota: 2}]}}
    pods: {x: {gpus: 2, queue: a, runs: {n: 1, m: 1}}, job: {gpus: 1, selector: {rack: r}}}
  cause: Fragmentation
  mended: {pods: {job: {selector: null}}}
- name: a node that is not ready, for a gang
  world:
    nodes: {n: {gpus: 4}, m: {gpus: 4, taints: ["node.kubernetes.io/not-ready:NoSchedule"], status: {conditions: [{type: Ready, status: "False"}]}}}
    groups: {job: {min: 2, queue: b}}
    pods: {x: {gpus: 4, queue: a, runs: n}, job: {group: job, count: 2, gpus: 2}}
  cause: NodesUnavailable
  detail: node m
  mended: {nodes: {m: {taints: null, status: null}}}
- name: a maintenance on the node of the borrowers
  world:
    nodes: {n: {metadata: {annotations: {dra-scheduler.dev/maintenance-at: SOON}}}}
    pods: {x: *eight}
  cause: Maintenance
  detail: node n has a maintenance from
  mended: {nodes: {n: {metadata: null}}}
- name: a budget
  settings: *respect
  world: {budgets: {all: 0}, pods: {x: {<<: *eight, budget: all}}}
  cause: DisruptionBudget
  detail: is protected by PodDisruptionBudget default/all
  mended: {budgets: {all: 4}}
- name: the budget of a pod without GPUs, and not that of the borrower beside it
  world:
    budgets: {all: 0, web: 0}
    pods:
      a: {gpus: 8, queue: a, runs: n, budget: all}
      z: {cpu: 30, queue: a, runs: n, budget: web, is: preemptible}
      job: {cpu: 4}
  cause: DisruptionBudget
  detail: pod default/z is protected by PodDisruptionBudget default/web
  mended: {budgets: {web: 1}}
- name: a minimum runtime, and not the budget of the borrowers
  world: {budgets: {all: 0}, quotas: {a: {quota: 4, spec: {reclaimMinRuntime: 2h}}}, pods: {x: {<<: *eight, budget: all}}}
  cause: MinRuntime
  mended: {quotas: {a: {spec: {reclaimMinRuntime: 1m}}}}
- name: the grace period of a borrower that goes against its budget
  world: {budgets: {all: 0}, pods: {x: {gpus: 8, queue: a, runs: n, grace: 3600, budget: all}}}
  cause: GracePeriod
- name: a budget that allows too few
  settings: *respect
  world: {budgets: {all: 3}, pods: {x: {<<: *eight, budget: all}}}
  cause: DisruptionBudget
  mended: {budgets: {all: 4}}
- name: a minimum runtime, beside a budget that selects nobody
  world: {budgets: {all: 0}, quotas: {a: {quota: 4, spec: {reclaimMinRuntime: 2h}}}, pods: {x: *eight}}
  cause: MinRuntime
  detail: is within the minimum runtime of queue a until
  mended: {quotas: {a: {spec: {reclaimMinRuntime: 1m}}}}
- name: a victim with a long grace period
  world: {pods: {x: {gpus: 8, queue: a, runs: n, grace: 3600}}}
  cause: GracePeriod
  detail: pod default/x must terminate first
- name: a pod that is overdue
  world: {pods: {x: {gpus: 8, queue: a, runs: n, metadata: {deletionTimestamp: "2020-01-01T00:00:00Z"}}}}
  cause: GracePeriod
  detail: pod default/x must terminate first, which is due by 2020-01-01T00:00:00Z
  mended: {pods: {x: null}}
- name: evictions that are off
  world: {pods: {x: *eight}}
  settings: {mode: "off"}
  cause: EvictionOff
  detail: DRA_EVICTION is off
- name: evictions that are only reported
  world: {pods: {x: *eight}}
  settings: {mode: report}
  cause: EvictionOff
  detail: DRA_EVICTION is report
- name: evictions that are off and would not help
  world: *split
  settings: {mode: "off"}
  cause: Fragmentation
- name: a job that never preempts
  world: {pods: {x: *eight, job: {spec: {preemptionPolicy: Never}}}}
  cause: MayNotEvict
  detail: preemptionPolicy=Never
  mended: {pods: {job: {spec: null}}}
- name: a paused queue
  world: {quotas: {b: {quota: 4, spec: {stopPolicy: Hold}}}}
  cause: QueuePaused
  detail: queue b is paused
  mended: {quotas: {b: {spec: null}}}
- name: a limit below the quota
  world: {quotas: {b: {quota: 4, limit: 2}}}
  cause: QueueLimit
  detail: queue b would exceed its limit of 2 gpu
  mended: {quotas: {b: {limit: 4}}}
- name: the limit of a parent
  world:
    quotas: {top: {quota: 8, limit: 6}, a: {quota: 4, parent: top}, b: {quota: 4, parent: top}}
    pods: {x: {gpus: 4, queue: a, runs: n}}
  cause: QueueLimit
  detail: queue top would exceed its limit of 6 gpu
  mended: {quotas: {top: {limit: 8}}}
- name: a node on its way
  world:
    nodes: {n: {gpus: 2}}
    pools: {default: {}}
    types: {big: {devices: {a: 4}}}
  cause: NewNode
  detail: is on its way
- name: a pod of the device plugin on a node that announces its GPUs twice
  world:
    nodes: &twice {n: {has: {nvidia.com/gpu: 8}}}
    pods: {x: {gpus: 1, queue: a, runs: n, by: plugin}, job: {by: template}}
  cause: AnnouncedTwice
  detail: node n has both a device plugin and DRA, and the one that the job does not use serves pod default/x
  mended: {pods: {x: {by: template}}}
- name: a pod with a claim that stays beside borrowers, on a node that announces its GPUs twice
  world:
    nodes: *twice
    quotas: {c: 0}
    pods: {x: {gpus: 1, queue: a, runs: n, by: template}, y: {gpus: 7, queue: c, runs: n, by: template}, job: {by: plugin}}
  cause: AnnouncedTwice
  detail: does not use serves pod default/x
  mended: {pods: {x: null}}
- name: a pod of the other way that leaves too few GPUs in any case
  world:
    nodes: *twice
    pods: {x: {gpus: 6, queue: a, runs: n, by: plugin, is: non-preemptible}, job: {by: template}}
  cause: ProtectedAboveQuota
