shapes:
  - &group {size: 2, leaderTemplate: !pod {part: leader}, workerTemplate: !pod {part: worker}}
  - &three {<<: *group, size: 3}
  - &pair {kind: LeaderWorkerSet, spec: {replicas: 1, leaderWorkerTemplate: *group}}
  - &pairs {kind: LeaderWorkerSet, spec: {replicas: 2, leaderWorkerTemplate: *group}}
  - &staged {kind: LeaderWorkerSet, spec: {replicas: 1, startupPolicy: LeaderReady, leaderWorkerTemplate: *three}}
  - &three-staged {kind: LeaderWorkerSet, spec: {replicas: 3, startupPolicy: LeaderReady, leaderWorkerTemplate: *three}}
  - &exclusive {leaderworkerset.sigs.k8s.io/exclusive-topology: example.com/rack}
  - &update
    serve:
      leaderWorkerTemplate.leaderTemplate: !pod {part: new-leader}
      leaderWorkerTemplate.workerTemplate: !pod {part: new-worker}
  - &hashed {groupIdentity: Hash, replicas: 2, leaderWorkerTemplate: *group}
  - &own-rack {type: ExclusiveTopology, topology: example.com/rack}
  - &placed {placementPolicy: *own-rack, replicas: 2, leaderWorkerTemplate: *group}
  - &prefill {replicas: 2, leaderWorkerTemplate: {size: 2, workerTemplate: !pod {part: prefill}}}
  - &decode {replicas: 2, leaderWorkerTemplate: {size: 2, workerTemplate: !pod {part: decode}}}
  - &roles {kind: DisaggregatedSet, spec: {roles: [{name: decode, spec: *decode}, {name: prefill, spec: *prefill}]}}
  - &new-roles
    serve:
      roles.0.spec.leaderWorkerTemplate.workerTemplate: !pod {part: new-decode}
      roles.1.spec.leaderWorkerTemplate.workerTemplate: !pod {part: new-prefill}
  - &low {priorityClassName: train}
  - &urgent {urgent: {priority: build-preemptible}}
  - &borrowing {team: {quota: 2}, other: {quota: 2}}
  - &owner {owner: {queue: other}}

lives:
  start-to-end:
    nodes: {a1: 3}
    steps:
      - {create: {serve: *staged}, running: {leader: 1, worker: 2}}
      - {edit: *update, running: {new-leader: 1, new-worker: 2}}

  whole-or-not-at-all:
    devices: claims
    nodes: {a1: 1}
    steps:
      - {create: {serve: *pair}, pending: {leader: 1, worker: 1}}
      - {add: {a2: 1}, running: {leader: 1, worker: 1}}
      - {delete: [worker], running: {leader: 1, worker: 1}}
      - {fail: [worker], running: {leader: 1, worker: 1}}

  leaders-need-room:
    devices: claims
    nodes: {a1: 4}
    steps:
      - {create: {serve: *three-staged}, running: {leader: 1, worker: 2}, pending: {leader: 2}}
      - {add: {a2: 2}, keeps: [leader, worker], running: {leader: 2, worker: 4}, pending: {leader: 1}}

  leaders-need-quota:
    nodes: {a1: 9}
    queues: {team: {quota: 4, limit: 4}}
    steps:
      - {create: {serve: *three-staged}, running: {leader: 1, worker: 2}, pending: {leader: 2}}
      - {keeps: [leader, worker], running: {leader: 1, worker: 2}, pending: {leader: 2}}

  room-is-held-for-a-slow-leader:
    nodes: {a1: 3}
    steps:
      - create:
          serve:
            kind: LeaderWorkerSet
            spec:
              startupPolicy: LeaderReady
              leaderWorkerTemplate:
                <<: *three
                leaderTemplate: !pod {part: leader, readinessGates: [{conditionType: example.com/loaded}]}
        running: {leader: 1}
      - {pods: {rival: {}}, running: {leader: 1}, pending: {rival: 1}}
      - {ready: [leader], keeps: [leader], running: {leader: 1, worker: 2}, pending: {rival: 1}}

  exclusive:
    exclusive: leaderworkerset.sigs.k8s.io/group-key
    nodes: {a1: 1, b1: 1, b2: 1, c1: 2}
    steps:
      - {create: {serve: {<<: *pairs, annotations: *exclusive}}, running: {leader: 2, worker: 2}, nodes: {serve-*: [b1, b2, c1]}}
      - {edit: {serve: {replicas: 3}}, keeps: [serve-*], running: {leader: 2, worker: 2}, pending: {leader: 1}}
      - {add: {a2: 1}, keeps: [serve-*], running: {leader: 3, worker: 3}}

  exclusive-when-ready:
    devices: extended
    nodes: {a1: 2, b1: 3}
    steps:
      - {create: {serve: {<<: *staged, annotations: *exclusive}}, running: {leader: 1, worker: 2}, nodes: {serve-*: [b1]}}

  exclusive-subgroups:
    exclusive: leaderworkerset.sigs.k8s.io/subgroup-key
    nodes: {a1: 1, b1: 2, c1: 2}
    steps:
      - create:
          serve:
            kind: LeaderWorkerSet
            annotations: {leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology: example.com/rack}
            spec: {leaderWorkerTemplate: {<<: *group, size: 4, subGroupPolicy: {subGroupSize: 2}}}
        running: {leader: 1, worker: 3}

  placed:
    exclusive: leaderworkerset.sigs.k8s.io/group-key
    devices: claims
    nodes: {a1: 1, b1: 1, b2: 1}
    steps:
      - create: {serve: {kind: LeaderWorkerSet, spec: *placed}}
        running: {leader: 1, worker: 1}
        pending: {leader: 1}
        nodes: {serve-*: [b1, b2]}
      - {add: {c1: 2}, keeps: [leader, worker], running: {leader: 2, worker: 2}, nodes: {serve-*: [b1, b2, c1]}}
      - {pods: {rival: {gpus: 2}}, running: {leader: 2, worker: 2}, pending: {rival: 1}}
      - {fail: [worker], running: {leader: 2, worker: 2}, pending: {rival: 1}}
      - {delete: [serve-0], keeps: [serve-1*], running: {leader: 2, worker: 2}, pending: {rival: 1}}
      - {edit: *update, running: {new-leader: 2, new-worker: 2}, pending: {rival: 1}}

  placed-and-reclaimed:
    exclusive: leaderworkerset.sigs.k8s.io/group-key
    nodes: {a1: 2, b1: 2}
    queues: *borrowing
    steps:
      - {create: {serve: {kind: LeaderWorkerSet, spec: *placed}}, running: {leader: 2, worker: 2}}
      - pods: *owner
        evicts: {leader: 1, worker: 1}
        keeps: [serve-0*]
        running: {owner: 1, leader: 1, worker: 1}
        pending: {leader: 1}
      - {delete: [owner], keeps: [serve-0*], running: {leader: 2, worker: 2}}

  placed-subgroups-of-one:
    exclusive: leaderworkerset.sigs.k8s.io/subgroup-key
    nodes: {a1: 2, b1: 1}
    steps:
      - create:
          serve:
            kind: LeaderWorkerSet
            spec:
              startupPolicy: LeaderReady
              placementPolicy: {subGroup: *own-rack}
              leaderWorkerTemplate: {<<: *three, subGroupPolicy: {subGroupSize: 1}}
        pending: {leader: 1}
      - {add: {c1: 1}, running: {leader: 1, worker: 2}}

  # Below the partition, a group is created anew from the revision that had the policy.
  placed-no-more:
    nodes: {a1: 2, b1: 2}
    steps:
      - {create: {serve: {kind: LeaderWorkerSet, spec: *placed}}, running: {leader: 2, worker: 2}}
      - edit:
          serve:
            placementPolicy: {type: None}
            rolloutStrategy.rollingUpdateConfiguration.partition: 1
            leaderWorkerTemplate.workerTemplate: !pod {part: new-worker}
        keeps: [serve-0*]
        running: {leader: 2, worker: 1, new-worker: 1}
      - {delete: [serve-0], keeps: [serve-1*], running: {leader: 2, worker: 1, new-worker: 1}}

  scaling:
    devices: claims
    nodes: {a1: 5}
    steps:
      - {create: {serve: *pair}, running: {leader: 1, worker: 1}}
      - {edit: {serve: {replicas: 2}}, keeps: [serve-*], running: {leader: 2, worker: 2}}
      - {edit: {serve: {replicas: 3}}, keeps: [serve-*], running: {leader: 2, worker: 2}, pending: {leader: 1, worker: 1}}
      - {edit: {serve: {replicas: 1}}, keeps: [serve-0*], running: {leader: 1, worker: 1}}
      - {edit: {serve: {replicas: 0}}}

  rolling-update-beside-a-rival:
    nodes: {a1: 2, a2: 2}
    steps:
      - {create: {serve: *pairs}, running: {leader: 2, worker: 2}}
      - {pods: {rival: {}}, running: {leader: 2, worker: 2}, pending: {rival: 1}}
      - {edit: *update, running: {new-leader: 2, new-worker: 2}, pending: {rival: 1}}
      - {remove: [serve], running: {rival: 1}}

  rolling-update-with-surge:
    devices: claims
    nodes: {a1: 6}
    steps:
      - create:
          serve:
            kind: LeaderWorkerSet
            spec:
              replicas: 2
              leaderWorkerTemplate: *group
              rolloutStrategy: {type: RollingUpdate, rollingUpdateConfiguration: {maxSurge: 1, maxUnavailable: 0}}
        running: {leader: 2, worker: 2}
      - {edit: *update, running: {new-leader: 2, new-worker: 2}}

  slow-worker-in-an-update:
    nodes: {a1: 3}
    steps:
      - {create: {serve: *staged}, running: {leader: 1, worker: 2}}
      - {linger: {serve-0-2: 25}, edit: *update, running: {new-leader: 1, new-worker: 2}}

  resized:
    nodes: {a1: 3}
    steps:
      - {create: {serve: *pair}, running: {leader: 1, worker: 1}}
      - {edit: {serve: {leaderWorkerTemplate.size: 3}}, running: {leader: 1, worker: 2}}
      - {edit: {serve: {leaderWorkerTemplate.size: 2}}, running: {leader: 1, worker: 1}}

  resized-without-room:
    nodes: {a1: 2}
    steps:
      - {create: {serve: {kind: LeaderWorkerSet, spec: {leaderWorkerTemplate: {<<: *group, size: 1}}}}, running: {leader: 1}}
      - {edit: {serve: {leaderWorkerTemplate.size: 3}}, pending: {leader: 1, worker: 2}}
      - {add: {a2: 1}, running: {leader: 1, worker: 2}}

  lost-node:
    nodes: {a1: 1, a2: 1}
    steps:
      - {create: {serve: *pair}, running: {leader: 1, worker: 1}}
      - {add: {a3: 1}, lose: [a2], running: {leader: 1, worker: 1}, nodes: {serve-*: [a1, a3]}}

  # Without a priority of its own, the set would be safe within its quota.
  preempted:
    devices: extended
    nodes: {a1: 4}
    steps:
      - {create: {serve: {<<: *pairs, labels: *low}}, running: {leader: 2, worker: 2}}
      - pods: *urgent
        evicts: {leader: 1, worker: 1}
        running: {urgent: 1, leader: 1, worker: 1}
        pending: {leader: 1, worker: 1}
      - {delete: [urgent], keeps: [serve-*], running: {leader: 2, worker: 2}}

  preempted-in-stages:
    nodes: {a1: 3}
    steps:
      - {create: {serve: {<<: *staged, labels: *low}}, running: {leader: 1, worker: 2}}
      - {pods: *urgent, evicts: {leader: 1, worker: 2}, running: {urgent: 1}, pending: {leader: 1}}
      - {delete: [urgent], running: {leader: 1, worker: 2}}

  moved:
    nodes: {a1: 2, a2: 2}
    queues: {other: {quota: 0}}
    steps:
      - {pods: {filler-a: {node: a1}, filler-b: {node: a2}}, running: {filler-a: 1, filler-b: 1}}
      - create: {serve: {<<: *pair, labels: {dra-scheduler.dev/serves: "false"}}}
        running: {filler-a: 1, filler-b: 1, leader: 1, worker: 1}
      - {delete: [filler-*], running: {leader: 1, worker: 1}}
      - {pods: {big: {gpus: 2, queue: other}}, evicts: {leader: 1, worker: 1}, running: {leader: 1, worker: 1, big: 1}}

  not-moved-with-a-restart-budget:
    nodes: {a1: 2, a2: 2}
    queues: {other: {quota: 0}}
    steps:
      - {pods: {filler-a: {node: a1}, filler-b: {node: a2}}, running: {filler-a: 1, filler-b: 1}}
      - create:
          serve:
            kind: LeaderWorkerSet
            labels: {dra-scheduler.dev/serves: "false"}
            spec: {leaderWorkerTemplate: {<<: *group, maxGroupRestarts: 0}}
        running: {filler-a: 1, filler-b: 1, leader: 1, worker: 1}
      - {delete: [filler-*], running: {leader: 1, worker: 1}}
      - {pods: {big: {gpus: 2, queue: other}}, running: {leader: 1, worker: 1}, pending: {big: 1}}

  hashed:
    devices: claims
    nodes: {a1: 3}
    steps:
      - {create: {serve: {kind: LeaderWorkerSet, spec: *hashed}}, running: {leader: 1, worker: 1}, pending: {leader: 1, worker: 1}}
      - {add: {a2: 1}, keeps: [leader, worker], running: {leader: 2, worker: 2}}
      - {fail: [worker], running: {leader: 2, worker: 2}}
      - {edit: *update, running: {new-leader: 2, new-worker: 2}}

  hashed-and-reclaimed:
    service: serve-*
    nodes: {a1: 2, a2: 2}
    queues: *borrowing
    steps:
      - {create: {serve: {kind: LeaderWorkerSet, spec: *hashed}}, running: {leader: 2, worker: 2}}
      - pods: *owner
        evicts: {leader: 1, worker: 1}
        running: {owner: 1, leader: 1, worker: 1}
        pending: {leader: 1, worker: 1}
      - {delete: [owner], keeps: [leader, worker], running: {leader: 2, worker: 2}}

  hashed-with-surge:
    service: serve-*
    nodes: {a1: 6}
    queues: {team: {quota: 4}}
    steps:
      - create:
          serve:
            kind: LeaderWorkerSet
            labels: {kai.scheduler/preemptibility: non-preemptible}
            spec: {<<: *hashed, rolloutStrategy: {rollingUpdateConfiguration: {maxSurge: 1, maxUnavailable: 0}}}
        running: {leader: 2, worker: 2}
      - {edit: *update, serving: 2, running: {new-leader: 2, new-worker: 2}}

  hashed-and-placed:
    exclusive: leaderworkerset.sigs.k8s.io/group-key
    nodes: {a1: 1, b1: 1, b2: 1, c1: 2}
    steps:
      - create:
          serve:
            kind: LeaderWorkerSet
            spec: {<<: *placed, groupIdentity: Hash, groupReplacementPolicy: Immediate, podTerminationPolicy: Parallel}
        running: {leader: 2, worker: 2}
      - {delete: [leader], running: {leader: 2, worker: 2}, nodes: {serve-*: [b1, b2, c1]}}
      - {edit: *update, running: {new-leader: 2, new-worker: 2}, nodes: {serve-*: [b1, b2, c1]}}

  hashed-and-exclusive:
    exclusive: leaderworkerset.sigs.k8s.io/group-key
    nodes: {a1: 1, b1: 1, b2: 1, c1: 2}
    steps:
      - create: {serve: {kind: LeaderWorkerSet, annotations: *exclusive, spec: {<<: *hashed, startupPolicy: LeaderReady}}}
        running: {leader: 2, worker: 2}
        nodes: {serve-*: [b1, b2, c1]}

  roles-start-together:
    nodes: {a1: 3}
    steps:
      - {create: {serve: *roles}, pending: {prefill: 4, decode: 4}}
      - {add: {a2: 1}, running: {prefill: 2, decode: 2}, pending: {prefill: 2, decode: 2}}
      - {add: {a3: 4}, keeps: [prefill, decode], running: {prefill: 4, decode: 4}}
      - {delete: [serve-*-prefill-0-1], keeps: [decode], running: {prefill: 4, decode: 4}}
      - {edit: {serve: {roles.0.spec.replicas: 1}}, keeps: [prefill, serve-*-decode-0*], running: {prefill: 4, decode: 2}}

  roles-roll-out-in-a-full-cluster:
    devices: claims
    nodes: {a1: 8}
    steps:
      - {create: {serve: *roles}, running: {prefill: 4, decode: 4}}
      - {edit: *new-roles, running: {new-prefill: 4, new-decode: 4}}

  roles-are-preempted-last-and-together:
    nodes: {a1: 6}
    steps:
      - create:
          serve: {<<: *roles, labels: *low, spec: {roles: [{name: decode, spec: *decode}, {name: prefill, spec: {<<: *prefill, replicas: 1}}]}}
        running: {prefill: 2, decode: 4}
      - pods: {urgent: {priority: build-preemptible, gpus: 2}}
        evicts: {decode: 2}
        keeps: [prefill, serve-*-decode-0*]
        running: {urgent: 1, prefill: 2, decode: 2}
        pending: {decode: 2}
      - pods: {second: {priority: build-preemptible}}
        evicts: {prefill: 2, decode: 2}
        running: {urgent: 1, second: 1}
        pending: {prefill: 2, decode: 4}

  roles-without-numbers:
    nodes: {a1: 4}
    steps:
      - create:
          serve:
            kind: DisaggregatedSet
            spec:
              roles:
                - {name: decode, spec: {<<: *decode, groupIdentity: Hash}}
                - {name: prefill, spec: {<<: *prefill, groupIdentity: Hash, replicas: 1, startupPolicy: LeaderReady}}
        running: {prefill: 2, decode: 2}
        pending: {decode: 2}
      - {fail: [prefill], keeps: [decode], running: {prefill: 2, decode: 2}, pending: {decode: 2}}

  roles-in-slices:
    exclusive: disaggregatedset.x-k8s.io/slice
    nodes: {a1: 3, b1: 2, b2: 2}
    steps:
      - create:
          serve:
            kind: DisaggregatedSet
            spec:
              slices: 2
              placementPolicy: {type: ExclusiveSlice, topology: example.com/rack}
              roles: [{name: decode, spec: {<<: *decode, replicas: 1}}, {name: prefill, spec: {<<: *prefill, replicas: 1}}]
        running: {prefill: 2, decode: 2}
        pending: {prefill: 2, decode: 2}
        nodes: {serve-*: [b1, b2]}
      - {add: {a2: 1}, keeps: [prefill, decode], running: {prefill: 4, decode: 4}}

  roles-with-placement-and-sub-roles:
    nodes: {a1: 1, b1: 2}
    steps:
      - create:
          serve:
            kind: DisaggregatedSet
            spec:
              roles:
                - {name: decode, subRoles: [{name: long}, {name: short}], spec: *decode}
                - {name: prefill, scaling: {mode: External}, spec: {<<: *prefill, replicas: 0, placementPolicy: *own-rack}}
        pending: {prefill: 1, decode: 4}
      - {add: {c1: 1}, running: {prefill: 2, decode: 2}, pending: {decode: 2}, nodes: {prefill: [b1]}}
      - {add: {c2: 2}, keeps: [prefill, decode], running: {prefill: 2, decode: 4}}

  roles-with-a-canary:
    nodes: {a1: 8}
    steps:
      - {create: {serve: *roles}, running: {prefill: 4, decode: 4}}
      - {edit: {serve: {rolloutStrategy: {canary: {percent: 50}}}}, keeps: [serve-*], running: {prefill: 4, decode: 4}}
      - {edit: *new-roles, running: {prefill: 2, decode: 2, new-prefill: 2, new-decode: 2}}
      - {edit: {serve: {rolloutStrategy.canary.percent: 100}}, running: {new-prefill: 4, new-decode: 4}}
