# The words are those of tests/scenarios, and of dra_builders/staged_workloads.py for `workloads`. A step `creates` pods of
# these, `launches` the planned nodes, and expects places to be `held` by node. Each case is also played with a restart
# before every step.

of three leaders only the one starts whose workers fit:
  world: {nodes: {n1: {gpus: 4}}}
  workloads: {llm: {kind: lws, replicas: 3}}
  steps:
    leaders: {creates: ['llm-?'], binds: llm-0@n1, held: {n1: 2}, waits: {'llm-[12]': 'does not fit*not created yet'}}
    strangers get only the rest: {pods: {stranger: {count: 2}}, binds: 1 stranger-*}
    a long image pull: {seconds: 3000, held: {n1: 2}, charged: {default-queue: 4}}
    one worker is created: {creates: [llm-0-1], seconds: 2}
    the other one too: {creates: [llm-0-2], binds: 2 llm-0-*, held: {}}

a new node takes one more leader, and a stranger gets the rest:
  world: {nodes: {n1: {gpus: 4}}}
  workloads: {llm: {kind: lws, replicas: 3}}
  steps:
    leaders: {creates: ['llm-?'], binds: llm-0@n1}
    strangers: {pods: {stranger: {count: 2}}, binds: 1 stranger-*}
    workers: {creates: [llm-0-*], binds: 2 llm-0-*, held: {}}
    more room: {adds: {nodes: {n2: {gpus: 4}}}, binds: '1 stranger-*, llm-1@n2', held: {n2: 2}}

the quota of the workers is held:
  world: {nodes: {n1: {gpus: 8}, n2: {gpus: 8}}, quotas: {q: {quota: 4, limit: 4}}}
  workloads: {llm: {kind: lws, replicas: 3, queue: q, by: template}}
  steps:
    leaders: {creates: ['llm-?'], binds: llm-0@*, waits: {'llm-[12]': limit}, charged: {q: 3}}
    strangers: {pods: {stranger: {count: 2, queue: q}}, binds: 1 stranger-*}
    workers: {creates: [llm-0-*], binds: 2 llm-0-*, held: {}, charged: {q: 4}}

the places are free when the leader is gone:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {llm: {kind: lws}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@*}
    strangers: {pods: {stranger: {count: 3}}, waits: {stranger-*: ''}}
    the workload is deleted: {removes: [Pod/llm-0, StatefulSet/*, PodGroup/*], binds: 3 stranger-*, held: {}}

a replica that is created anew keeps its room while a stranger waits:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {llm: {kind: lws, by: template}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@*}
    workers: {creates: [llm-0-*], pods: {stranger: {}}, binds: 2 llm-0-*}
    all are deleted: {removes: [Pod/llm-*], seconds: 5}
    the new leader: {creates: [llm-0], binds: llm-0@*, seconds: 200, held: {n1: 2}, charged: {default-queue: 3}}
    the new workers: {creates: [llm-0-*], binds: 2 llm-0-*, held: {}}

a replica keeps its room while its new leader waits behind a gate for the last old worker:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {llm: {kind: lws, policy: LeaderCreated}}
  steps:
    all: {creates: [llm-*], binds: 3 llm-*}
    a stranger: {pods: {stranger: {}}}
    two are gone: {removes: [Pod/llm-0, Pod/llm-0-1], seconds: 5}
    gated: {creates: [llm-0], admitted: {spec: {schedulingGates: [{name: group-replacement}]}}, seconds: 5, binds: ''}
    the last is gone: {removes: [Pod/llm-0-2], seconds: 5, binds: ''}
    the gate is lifted: {creates: [llm-*], binds: 3 llm-*}

a held node is cordoned:
  world: {nodes: {n1: {gpus: 1, labels: {for: leader}}, n2: {gpus: 2}, n3: {gpus: 4}}}
  workloads: {llm: {kind: lws, leader: {spec: {nodeSelector: {for: leader}}}}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1, held: {n2: 2}}
    cordoned: {adds: {nodes: {n2: {gpus: 2, closed: true}}}, held: {n3: 2}}

a held node is lost:
  world: {nodes: {n1: {gpus: 1, labels: {for: leader}}, n2: {gpus: 2}}}
  workloads: {llm: {kind: lws, leader: {spec: {nodeSelector: {for: leader}}}}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1, held: {n2: 2}}
    lost: {removes: [Node/n2], held: {}}
    another node: {adds: {nodes: {n3: {gpus: 2}}}, held: {n3: 2}}
    workers: {creates: [llm-0-*], pods: {stranger: {}}, binds: 2 llm-0-*@n3}

a held device is tainted:
  world: {nodes: {n1: {gpus: 1, labels: {for: leader}}, n2: {gpus: 2}}}
  workloads: {llm: {kind: lws, leader: {spec: {nodeSelector: {for: leader}}}}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1, held: {n2: 2}}
    tainted: {adds: {devicetaints: {bad: {taint: 'bad:NoSchedule', pool: n2, device: g0}}}, held: {}}
    another node: {adds: {nodes: {n3: {gpus: 1}}}, held: {n2: 1, n3: 1}}

held devices that are missing stay held unless others are free:
  world: {nodes: {n1: {gpus: 1, labels: {for: leader}}, n2: {gpus: 2}}}
  workloads: {llm: {kind: lws, by: template, leader: {spec: {nodeSelector: {for: leader}}}}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1, held: {n2: 2}}
    kubelet restarts: {removes: [ResourceSlice/n2], held: {n2: 2}}
    the driver is back: {adds: {nodes: {n2: {gpus: 2}, n3: {gpus: 2}}}, held: {n2: 2}}
    it fails: {removes: [ResourceSlice/n2], held: {n3: 2}}

a held node's device plugin offers less:
  world: {nodes: {n1: {has: {nvidia.com/gpu: 3}}}}
  workloads: {llm: {kind: lws}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1, held: {n1: 2}}
    kubelet restarts: {adds: {nodes: {n1: {has: {nvidia.com/gpu: 0}}}}, held: {n1: 2}}
    the plugin is back: {adds: {nodes: {n1: {has: {nvidia.com/gpu: 3}}}}, held: {n1: 2}}
    another node: {adds: {nodes: {n2: {has: {nvidia.com/gpu: 2}}}}, held: {n1: 2}}
    two GPUs fail: {adds: {nodes: {n1: {has: {nvidia.com/gpu: 1}}}}, held: {n2: 2}}

the workers go elsewhere when the node of their leader changes to DRA:
  world: {nodes: {n1: {has: {nvidia.com/gpu: 3}}}}
  workloads: {llm: {kind: lws}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1, held: {n1: 2}}
    changed: {adds: {nodes: {n1: {gpus: 3}, n2: {gpus: 2}}}, seconds: 600, held: {n2: 2}}
    workers: {creates: [llm-0-*], pods: {stranger: {}}, binds: 2 llm-0-*@n2, seconds: 600}

workers that ask for more than their template hold nothing for long:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {llm: {kind: lws}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@*}
    workers:
      creates: [llm-0-*]
      admitted: {spec: {nodeSelector: {tier: other}}}
      pods: {stranger: {}}
      held: {n1: 2}
    time passes: {seconds: 310, binds: stranger@*, held: {}}

workers that go elsewhere free their places:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {llm: {kind: lws}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@*}
    workers:
      adds: {nodes: {n2: {gpus: 2, labels: {tier: other}}}}
      creates: [llm-0-*]
      admitted: {spec: {nodeSelector: {tier: other}}}
      binds: 2 llm-0-*@n2
      held: {}

the group of a gated leader asks for no share:
  world: {nodes: {n1: {gpus: 4}}, quotas: {a: 0, b: 0}}
  workloads: {llm: {kind: lws, queue: a}}
  steps:
    gated:
      creates: [llm-0]
      admitted: {spec: {schedulingGates: [{name: later}]}}
      pods: {other: {count: 4, queue: b}}
      binds: 4 other-*
      shares: {b: 4}

a leader waits for the claim template of its workers:
  world: {nodes: {n1: {gpus: 8}}}
  templates: []
  workloads: {llm: {kind: lws, workers: {by: template, gpus: 2}}}
  steps:
    leader: {creates: [llm-0], waits: {llm-0: ResourceClaimTemplate default/gpus-2}}
    the template:
      adds:
        objects:
          template:
            apiVersion: resource.k8s.io/v1
            kind: ResourceClaimTemplate
            metadata: {name: gpus-2, namespace: default, uid: gpus-2}
            spec: {spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu.nvidia.com, count: 2}}]}}}
      binds: llm-0@*
      charged: {default-queue: 5}

workers without a template are taken to be like their leader:
  world: {nodes: {n1: {gpus: 4}}}
  workloads: {llm: {kind: lws, bare: true}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@*, held: {n1: 2}}

workers are expected to tolerate the taint of their extended resource:
  world: {nodes: {cpu: {}, n1: {gpus: 2, taints: ['nvidia.com/gpu=present:NoSchedule']}}}
  workloads: {llm: {kind: lws, leader: {gpus: 0}}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@cpu, held: {n1: 2}}

victims go for the whole group:
  world: {nodes: {n1: {gpus: 1}, n2: {gpus: 2}}, pods: {low: {runs: {n1: 1, n2: 2}}}}
  workloads: {llm: {kind: lws, class: high}}
  steps:
    the promise: {creates: [llm-0], binder: paused, waits: {llm-0: eviction}}
    the eviction: {pods: {stranger: {}}, evicts: 3 low-*, binds: llm-0@*}
    workers: {creates: [llm-0-*], binds: 2 llm-0-*, held: {}}

a leader that fits evicts for its workers:
  world: {nodes: {n1: {gpus: 1}, n2: {gpus: 2}}, quotas: {a: 3, b: 0}, pods: {over: {queue: b, runs: {n2: 2}, moves: true}}}
  workloads: {llm: {kind: lws, queue: a, by: template}}
  steps:
    reclaim: {creates: [llm-0], evicts: 2 over-*, reason: Reclaim, binds: llm-0@*, charged: {a: 3}}
    workers: {creates: [llm-0-*], binds: 2 llm-0-*, held: {}}

nobody is evicted for a leader whose workers will not fit:
  world: {nodes: {n1: {gpus: 3}}, pods: {low: {runs: {n1: 2}}, top: {runs: n1, priority: 90}}}
  workloads: {llm: {kind: lws, class: high}}
  steps:
    leader: {creates: [llm-0], seconds: 100, waits: {llm-0: preemption}}

nothing is reclaimed for a group beyond its quota:
  world: {nodes: {n1: {gpus: 4}}, quotas: {a: 2, b: 2}, pods: {over: {queue: b, runs: {n1: 4}}}}
  workloads: {llm: {kind: lws, queue: a}}
  steps:
    leader: {creates: [llm-0], seconds: 100}

a higher priority takes the held places with their leader:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {llm: {kind: lws}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@*}
    urgent: {pods: {urgent: {gpus: 2, priority: 75}}, seconds: 60, evicts: llm-0, binds: urgent@*, held: {}}

another queue reclaims the held places with their leader:
  world: {nodes: {n1: {gpus: 3}}, quotas: {a: 3, b: 0}}
  workloads: {llm: {kind: lws, queue: b}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@*}
    reclaim: {pods: {owner: {gpus: 2, queue: a}}, seconds: 60, evicts: llm-0, reason: Reclaim, binds: owner@*, held: {}}

nodes are made for the workers before the leader starts:
  world: {nodes: {n1: {gpus: 1}}, pools: {default: {}}, types: {two: {devices: {a: 2}}}}
  workloads: {llm: {kind: lws, by: template}}
  steps:
    plan: {creates: [llm-0], waits: {llm-0: ''}, held: {}}
    the node comes: {launches: true, binds: llm-0@*, charged: {default-queue: 3}}
    workers: {creates: [llm-0-*], binds: 2 llm-0-*, held: {}}

an exclusive replica takes only a rack that holds all of it:
  world: &racks
    nodes:
      a1: {gpus: 2, labels: {rack: a}}
      b1: {gpus: 2, labels: {rack: b}}
      b2: {gpus: 1, labels: {rack: b}}
      c1: {gpus: 8, labels: {rack: c}}
  workloads: {llm: {kind: lws, replicas: 3, exclusive: true, policy: LeaderCreated}}
  steps:
    leaders: {creates: ['llm-?'], binds: 'llm-0@b?, llm-1@c1', waits: {llm-2: rack}}
    workers: {creates: ['llm-[01]-*'], binds: '2 llm-0-*@b?, 2 llm-1-*@c1', held: {}}

each exclusive subgroup needs a rack of its own:
  world: {nodes: {a1: {gpus: 1, labels: {rack: a}}, b1: {gpus: 4, labels: {rack: b}}}}
  workloads: {llm: {kind: lws, size: 4, segment: 2, exclusive: true}}
  steps:
    one rack is too few: {creates: [llm-0], waits: {llm-0: does not fit}}
    a second one: {adds: {nodes: {c1: {gpus: 2, labels: {rack: c}}}}, binds: 'llm-0@[bc]1'}
    workers: {creates: [llm-0-*], binds: '3 llm-0-*@[bc]1', held: {}}

a leader is alone in an exclusive subgroup of one:
  world: {nodes: {a1: {gpus: 1, labels: {rack: a}}, b1: {gpus: 1, labels: {rack: b}}}}
  workloads: {llm: {kind: lws, size: 2, segment: 1, exclusive: true}}
  steps:
    leader: {creates: [llm-0], binds: 'llm-0@?1', charged: {default-queue: 2}}
    worker: {creates: [llm-0-1], binds: 'llm-0-1@?1', held: {}}

the leaders of an exclusive JobSet start together in racks that hold their Jobs:
  world: *racks
  workloads: {train: {kind: jobset, exclusive: true, jobs: {w: {replicas: 2, pods: 3}}}}
  steps:
    one leader: {creates: [train-w-0-0], seconds: 2}
    both: {creates: [train-w-1-0], binds: '1 train-*@b?, 1 train-*@c1', charged: {default-queue: 6}}
    the first followers: {creates: ['train-w-?-1'], seconds: 2, binds: ''}
    all followers: {creates: ['train-w-?-2'], binds: '2 train-*@b?, 2 train-*@c1', held: {}}

an exclusive Job with a minimum of one still needs a rack for all its pods:
  world: *racks
  workloads:
    train: {kind: jobset, exclusive: true, jobs: {w: {pods: 4, annotations: {kai.scheduler/batch-min-member: '1'}}}}
  steps:
    leader: {creates: [train-w-0-0], binds: train-w-0-0@c1, held: {c1: 3}}
    one follower: {creates: [train-w-0-1], binds: train-w-0-1@c1, held: {c1: 2}}
    the others: {creates: ['train-w-0-[23]'], binds: 2 train-*@c1, held: {}}

an exclusive JobSet waits while one Job has no rack:
  world: *racks
  workloads: {train: {kind: jobset, exclusive: true, jobs: {w: {replicas: 3, pods: 3}}}}
  steps:
    leaders: {creates: ['train-w-?-0'], waits: {train-*: does not fit}, held: {}}

a part that others wait for starts only with room for them:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {train: {kind: jobset, jobs: {driver: {}, w: {pods: 3, after: driver}}}}
  steps:
    driver: {creates: [train-driver-*], waits: {train-*: does not fit}}
    room: {adds: {nodes: {n2: {gpus: 1}}}, binds: train-driver-0-0@*}
    workers: {creates: [train-w-*], pods: {stranger: {}}, binds: 3 train-w-*, held: {}}

the workers of an MPIJob start only with room for the launcher:
  world: {nodes: {n1: {gpus: 2}}}
  workloads: {mpi: {kind: mpi}}
  steps:
    workers: {creates: [mpi-worker-*], waits: {mpi-*: does not fit}}
    room: {adds: {nodes: {n2: {gpus: 1}}}, binds: 2 mpi-worker-*}
    stranger: {pods: {stranger: {}}}
    launcher: {creates: [mpi-launcher], binds: mpi-launcher@*, held: {}}

new nodes for an exclusive replica are in one rack:
  world:
    nodes: {a1: {gpus: 2, labels: {rack: a}}}
    pools: {default: {labels: {rack: b}}}
    types: {two: {devices: {a: 2}}}
  workloads: {llm: {kind: lws, size: 4, exclusive: true, policy: LeaderCreated}}
  steps:
    plan: {creates: [llm-0], waits: {llm-0: waits for NodeClaim}}
    the nodes come: {launches: true, binds: llm-0@default-*, charged: {default-queue: 4}}
    workers: {creates: [llm-0-*], seconds: 60, binds: 3 llm-0-*@default-*, held: {}}

fractions are held for the workers before their template exists:
  world:
    nodes: {n1: {}}
    slices: [{name: n1, pool: n1, node: n1, devices: [{name: g0, shared: true, has: {memory: 80Gi}}]}]
  workloads: {llm: {kind: lws, replicas: 2, gpus: 0, workers: {pod_annotations: {gpu-fraction: '0.4'}}}}
  steps:
    leaders: {creates: ['llm-?'], binds: llm-0@n1, held: {n1: 2}, waits: {llm-1: 'does not fit*not created yet'}}

a leader does not wait for fractions where nothing can be shared:
  world: {nodes: {n1: {gpus: 1}}}
  workloads: {llm: {kind: lws, gpus: 0, workers: {pod_annotations: {gpu-fraction: '0.4'}}}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1}

the launcher of a namespace that has opted in has its place, although its template does not name us:
  world: {nodes: {n1: {gpus: 2}}}
  workloads: {mpi: {kind: mpi, spec: {schedulerName: default-scheduler}}}
  steps:
    workers:
      opts_in: true
      creates: [mpi-worker-*]
      admitted: &opted-in {spec: {schedulerName: dra-scheduler}}
      waits: {mpi-*: does not fit}
    room: {adds: {nodes: {n2: {gpus: 1}}}, binds: 2 mpi-worker-*}
    stranger: {pods: {stranger: {}}}
    launcher: {creates: [mpi-launcher], admitted: *opted-in, binds: mpi-launcher@*, held: {}}

the place of a launcher is held on our own nodes, where admission will send it:
  optIn: &own {nodeSelector: {side: dra}, tolerations: [{key: pool, operator: Exists}]}
  world: {nodes: {n1: &tainted {gpus: 2, labels: {side: dra}, taints: ["pool:NoSchedule"]}, shared: {gpus: 8}}}
  workloads: {mpi: {kind: mpi, spec: {schedulerName: default-scheduler}}}
  steps:
    workers:
      opts_in: true
      creates: [mpi-worker-*]
      admitted: &sent {spec: {<<: *own, schedulerName: dra-scheduler}}
      waits: {mpi-*: does not fit}
    room: {adds: {nodes: {n2: {<<: *tainted, gpus: 1}}}, binds: 2 mpi-worker-*}
    launcher: {creates: [mpi-launcher], admitted: *sent, binds: mpi-launcher@n*, held: {}}

a leader no longer waits for room for its workers once the namespace has opted out:
  world: {nodes: {n1: {gpus: 2}}}
  workloads: {llm: {kind: lws, spec: {schedulerName: default-scheduler}}}
  steps:
    leader: {opts_in: true, creates: [llm-0], admitted: *opted-in, waits: {llm-0: does not fit}}
    the label is removed: {opts_in: false, binds: llm-0@n1}

a placementPolicy keeps the rack for the workers, behind the gate of every new leader:
  world: &two-racks
    nodes: {a1: {gpus: 2, labels: {rack: a}}, b1: {gpus: 2, labels: {rack: b}}, b2: {gpus: 2, labels: {rack: b}}}
  workloads: {llm: {kind: lws, size: 4, policy: LeaderCreated, fields: &placed {placementPolicy: {type: ExclusiveTopology, topology: rack}}}}
  steps:
    gated: {creates: [llm-0], admitted: {spec: {schedulingGates: [{name: group-replacement}]}}, held: {}}
    the gate is lifted: {creates: [llm-0], binds: llm-0@b*, charged: {default-queue: 4}}
    workers: {creates: [llm-0-*], binds: 3 llm-0-*@b*, held: {}}

groups without numbers are gangs:
  world: {nodes: {n1: {gpus: 5}}}
  workloads: {llm: {kind: lws, hashed: true, replicas: 2}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1, held: {n1: 2}}
    the other has no room: {creates: [llm-1], waits: {llm-1: does not fit}}
    workers: {creates: [llm-0-*], binds: 2 llm-0-*, held: {}}

spec.scheduling keeps a replica in one rack:
  world: *two-racks
  workloads: {llm: {kind: lws, policy: LeaderCreated, fields: {scheduling: {replica: &in-rack {schedulingConstraints: {topology: [{key: rack}]}}}}}}
  steps: {all: {creates: [llm-*], binds: 3 llm-*@b*}}

spec.scheduling keeps the workers in one rack, and not their leader:
  world: *two-racks
  workloads: {llm: {kind: lws, size: 5, policy: LeaderCreated, fields: {scheduling: {replica: {leader: *in-rack, worker: *in-rack}}}}}
  steps: {all: {creates: [llm-*], binds: 'llm-0@a1, 4 llm-0-*@b*'}}

spec.scheduling keeps a JobSet in one rack:
  world: *two-racks
  workloads: {set: {kind: jobset, jobs: {x: {}, y: {pods: 2}}, fields: {scheduling: *in-rack}}}
  steps: {all: {creates: [set-*], binds: 3 set-*@b*}}

spec.scheduling keeps some replicated jobs in one rack, of which one comes later:
  world: *two-racks
  workloads:
    set:
      kind: jobset
      jobs: {x: {pods: 2}, y: {pods: 2, after: x}, z: {pods: 2}}
      fields: {scheduling: {replicatedJobs: [{<<: *in-rack, targetReplicatedJobs: [x, y]}, {targetReplicatedJobs: [z]}]}}
  steps:
    first: {creates: ['set-[xz]-*'], binds: '2 set-x-*@b*, 2 set-z-*@a1'}
    later: {creates: [set-y-*], binds: 2 set-y-*@b*}

spec.scheduling keeps each Job in one rack:
  world: *two-racks
  workloads:
    set: {kind: jobset, jobs: {x: {pods: 3, replicas: 2}}, fields: {scheduling: {replicatedJobs: [{job: *in-rack, targetReplicatedJobs: [x]}]}}}
  steps:
    six GPUs are not enough: {creates: [set-*], waits: {set-*: rack}}
    more: {adds: {nodes: {a2: {gpus: 1, labels: {rack: a}}}}, binds: 6 set-*}

the first prefill and decode start together, before any further replica:
  world: {nodes: {n1: {gpus: 4}}}
  workloads: {pd: {kind: disaggregated, roles: &roles {decode: {replicas: 2}, prefill: {replicas: 2}}}}
  steps:
    decode: {creates: [decode-*], waits: {decode-0*: waits for pods, decode-1*: a replica of prefill}}
    prefill: {creates: [prefill-*], binds: '2 decode-0*, 2 prefill-0*'}
    room for one more: {adds: {nodes: {n2: {gpus: 2}}}, binds: 2 decode-1*}
    a replica is lost: {removes: [Pod/prefill-0*], seconds: 5}
    and gets its place: {creates: [prefill-0*], binds: 2 prefill-0*@n1}
    its loss for good evicts no other role: {removes: [Pod/prefill-0*], seconds: 900, binds: 2 prefill-1*}

no role starts while the other has no room:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {pd: {kind: disaggregated, roles: *roles}}
  steps:
    all: {creates: [decode-*, prefill-*], waits: {'*-0': does not fit, '*-1-1': has started a replica}}
    more: {adds: {nodes: {n2: {gpus: 5}}}, binds: '4 decode-*, 4 prefill-*'}

a role is awaited before its LeaderWorkerSet exists:
  world: {nodes: {n1: {gpus: 8}}}
  workloads: {pd: {kind: disaggregated, roles: {decode: {}, prefill: {late: true}}}}
  steps: {decode: {creates: [decode-*], waits: {decode-*: waits for pods}}}

a role without replicas, or of another scheduler, is not awaited:
  world: {nodes: {n1: {gpus: 8}}}
  workloads: {pd: {kind: disaggregated, roles: {decode: {replicas: 2}, prefill: {replicas: 0}, router: {spec: {schedulerName: other}}}}}
  steps: {decode: {creates: [decode-*], binds: 4 decode-*}}

a new revision starts its roles together, beside the old one:
  world: {nodes: {n1: {gpus: 7}}}
  workloads: {pd: {kind: disaggregated, roles: {decode: {}, prefill: {}}, revisions: {'2': {}}}}
  steps:
    old: {creates: [decode-*, prefill-*], binds: '2 decode-*, 2 prefill-*'}
    new: {creates: [decode2-*, prefill2-*], waits: {'*2-*': does not fit}}
    the old one is drained: {removes: [Pod/decode-*, Pod/prefill-*], seconds: 120, binds: '2 decode2-*, 2 prefill2-*'}

without numbers, the oldest replica of each role is its first:
  world: {nodes: {n1: {gpus: 4}}}
  workloads: {pd: {kind: disaggregated, hashed: true, roles: {decode: {replicas: 2}, prefill: {groups: 2}}}}
  steps:
    decode: {creates: [decode-*], waits: {decode-*: wait}}
    prefill: {creates: [prefill-0*], binds: '2 decode-*, 2 prefill-0*'}
    a replica is lost: {removes: [Pod/prefill-0*], seconds: 5}
    another gets its place: {creates: [prefill-1*], binds: 2 prefill-1*}

a replica without a number is not the first while its leader has a gate:
  world: {nodes: {n1: {gpus: 4}}}
  workloads: {pd: {kind: disaggregated, hashed: true, roles: {decode: {}, prefill: {replicas: 2}}}}
  steps:
    gated: {creates: [prefill-0], admitted: {spec: {schedulingGates: [{name: group-replacement}]}}, seconds: 5}
    the others: {creates: [decode-*, prefill-1*], binds: '2 decode-*, 2 prefill-1*'}

the first replicas keep a rack for each role's workers, and their segments:
  world: *two-racks
  workloads: {pd: {kind: disaggregated, roles: {decode: {size: 4, fields: *placed}, prefill: {policy: LeaderReady, segment: 1}}}}
  steps:
    leaders: {creates: [decode-0, prefill-0], binds: 'decode-0@b*, prefill-0@a1', charged: {default-queue: 6}}
    workers: {creates: [decode-0-*, prefill-0-*], binds: '3 decode-0-*@b*, prefill-0-1@a1', held: {}}

reclaim takes further replicas, and then the first ones together:
  world: {nodes: {n1: {gpus: 8}}, quotas: {web: 0, lab: 8}}
  workloads: {pd: {kind: disaggregated, queue: web, roles: *roles}}
  steps:
    all: {creates: [decode-*, prefill-*], binds: '4 decode-*, 4 prefill-*'}
    some: {pods: {one: {gpus: 4, queue: lab}}, evicts: '2 decode-1*, 2 prefill-1*', reason: Reclaim, binds: one@n1}
    more: {pods: {two: {queue: lab}}, evicts: '2 decode-0*, 2 prefill-0*', reason: Reclaim, binds: two@n1}

a RayJob's cluster starts with room for its submitter:
  world: {nodes: {n1: {gpus: 5}}}
  workloads: {one: {kind: rayjob}, two: {kind: rayjob}}
  steps:
    clusters: {creates: [one-*, two-*], binds: 2 one-*, held: {n1: 1}, waits: {two-*: not created yet}}
    strangers get only the rest: {pods: {stranger: {count: 3}}, binds: 2 stranger-*}
    it goes before an equal pod: {creates: [submitter-one], binds: submitter-one@n1, held: {}}
    its retry has the same room: {removes: [Pod/submitter-one], held: {n1: 1}}

a higher priority takes a submitter's place only with its cluster:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {one: {kind: rayjob}}
  steps:
    cluster: {creates: [one-*], binds: 2 one-*, held: {n1: 1}}
    urgent: {pods: {urgent: {priority: 75}}, seconds: 60, evicts: 2 one-*, binds: urgent@n1, held: {}}

another queue reclaims a further worker, and not the submitter's place:
  world: {nodes: {n1: {gpus: 4}}, quotas: {a: 1, b: 0}}
  workloads: {one: {kind: rayjob, queue: b, size: 2, least: 1}}
  steps:
    cluster: {creates: [one-*], binds: 3 one-*, held: {n1: 1}}
    reclaim: {pods: {owner: {queue: a}}, seconds: 60, evicts: 1 one-gpu-*, reason: Reclaim, binds: owner@n1, held: {n1: 1}}
    submitter: {creates: [submitter-one], binds: submitter-one@n1, held: {}}

a submitter's place is as protected as the minimum of a semi-preemptible cluster:
  world: {nodes: {n1: {gpus: 3}}, quotas: {q: 3}}
  workloads: {one: {kind: rayjob, queue: q, labels: {kai.scheduler/preemptibility: semi-preemptible}}}
  steps:
    cluster: {creates: [one-*], binds: 2 one-*, held: {n1: 1}}
    urgent: {pods: {urgent: {queue: q, priority: 75}}, seconds: 60, held: {n1: 1}}

the limit leaves room for a submitter, which further workers do not take:
  world: {nodes: {n1: {gpus: 8}}, quotas: {q: {quota: 4, limit: 4}}}
  workloads: {one: {kind: rayjob, queue: q, size: 3, least: 1}}
  steps:
    cluster: {creates: [one-*], binds: 'one-head@n1, 2 one-gpu-*', held: {n1: 1}, charged: {q: 4}}
    submitter: {creates: [submitter-one], admitted: {metadata: {labels: {kai.scheduler/queue: q}}}, binds: submitter-one@n1, charged: {q: 4}}

a submitter need not be in the rack of its cluster:
  world: *two-racks
  workloads: {one: {kind: rayjob, size: 3, annotations: {kai.scheduler/topology-required-placement: rack}}}
  steps:
    cluster: {creates: [one-*], binds: 4 one-*@b*, held: {a1: 1}}
    submitter: {creates: [submitter-one], binds: submitter-one@a1, held: {}}

room is kept for a submitter that is ours only by its namespace:
  world: {nodes: {n1: {gpus: 5}}}
  workloads:
    one: &by-namespace {kind: rayjob, submitter: {spec: {schedulerName: default-scheduler}}}
    two: *by-namespace
  steps:
    clusters: {opts_in: true, creates: [one-*, two-*], binds: 2 one-*, held: {n1: 1}, waits: {two-*: not created yet}}
    submitter: {creates: [submitter-one], admitted: *opted-in, binds: submitter-one@n1, held: {}}

room is kept for a submitter whose head is ours only by its namespace:
  world: {nodes: {n1: {gpus: 3}}}
  workloads: {one: {kind: rayjob, head: {spec: {schedulerName: default-scheduler}}}}
  steps:
    cluster: {opts_in: true, creates: [one-*], admitted: *opted-in, binds: 2 one-*, held: {n1: 1}}
    stranger: {pods: {stranger: {}}, waits: {stranger: ''}}
    submitter: {creates: [submitter-one], binds: submitter-one@n1, held: {}}

Kueue admits more than the nodes hold, and a submitter still finds room:
  world: {nodes: {n1: {gpus: 5}}}
  workloads: {one: {kind: rayjob, kueue: true}, two: {kind: rayjob, kueue: true}}
  steps:
    clusters: {creates: [one-*, two-*], binds: 2 one-*, held: {n1: 1}, waits: {two-*: not created yet}}
    strangers get only the rest: {pods: {stranger: {count: 3}}, binds: 2 stranger-*}
    submitter: {creates: [submitter-one], binds: submitter-one@n1, held: {}}
    its retry has the same room: {removes: [Pod/submitter-one], held: {n1: 1}}

no room is kept for a submitter that does not come, or is another scheduler's:
  world: {nodes: {n1: {gpus: 6}}}
  workloads:
    one: {kind: rayjob, fields: {submissionMode: HTTPMode}}
    two: {kind: rayjob, submitter: {spec: {schedulerName: other}}}
    three: *by-namespace
  steps: {clusters: {creates: [one-*, two-*, three-*], binds: '2 one-*, 2 two-*, 2 three-*', held: {}}}

the room stays held while a device plugin restarts beside a DRA driver:
  world: {nodes: {n1: {gpus: 3, has: {nvidia.com/gpu: 3}}}}
  workloads: {llm: {kind: lws}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1, held: {n1: 2}}
    a stranger waits: {pods: {stranger: {}}, held: {n1: 2}}
    stopped: {adds: {nodes: {n1: {gpus: 3, has: {nvidia.com/gpu: 0}}}}, seconds: 100, held: {n1: 2}}
    back: {adds: {nodes: {n1: {gpus: 3, has: {nvidia.com/gpu: 3}}}}, held: {n1: 2}}

workers that exist keep their missing devices, although one that is yet to come could go elsewhere:
  world: {nodes: {n1: {gpus: 1, labels: {for: leader}}, n2: {gpus: 2}}}
  workloads: {llm: {kind: lws, by: template, leader: {spec: {nodeSelector: {for: leader}}}}}
  steps:
    leader: {creates: [llm-0], binds: llm-0@n1, held: {n2: 2}}
    one worker: {creates: [llm-0-1], adds: {nodes: {n3: {gpus: 1}}}, held: {n2: 2}}
    kubelet restarts: {removes: [ResourceSlice/n2], held: {n2: 2}}
