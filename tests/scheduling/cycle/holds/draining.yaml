# Devices, CPUs and memory beside an awaited pod whose end is unknown. The words are those of reservations.yaml.

overlapping shares do not keep a card from the job:
  nodes: &node {a: {cpu: 8}}
  slices: &shared
    - {name: a, pool: a, node: a, devices: [{name: g, shared: true, has: {memory: "10"}}, {name: h, shared: true, has: {memory: "10"}}]}
  steps:
    - &old {add: {pods: {old: &whole {wants: [{name: r, takes: {memory: "10"}}]}}}, started: {old: a}}
    - &first {add: {pods: {part: &half {wants: [{name: r, takes: {memory: "5"}}]}}}, started: {part: a}}
    - &big {add: {pods: {big: *whole}}, wait: 16, reserved: {a: big}}
    - &kept {add: {pods: {next: *half}}, says: {next: reserved for Pod default/big}}
    - {end: [part], started: {big: a}}

a card is not drained if the awaited end is known:
  nodes: *node
  slices: *shared
  steps:
    - {add: {pods: {old: {<<: *whole, limit: 60}}}, started: {old: a}}
    - *first
    - *big
    - &joins {add: {pods: {next: *half}}, started: {next: a}}

a card is not drained beside a pod that stays:
  nodes: *node
  slices: *shared
  steps:
    - *first
    - {wait: 4400}
    - *old
    - *big
    - *joins

a card is drained no longer once its pod counts as staying:
  restarts: [never, replayed]  # A new leader reviews at other times.
  nodes: *node
  slices: *shared
  steps:
    - add: {pods: {old: {<<: *whole, metadata: {ownerReferences: [{apiVersion: batch/v1, kind: Job, name: j, uid: j, controller: true}]}}}}
      started: {old: a}
    - *first
    - {wait: 4280}
    - *big
    - *kept
    - {wait: 29.5, started: {next: a}, reserved: {a: big}}

a card is not drained for a job that lacks only CPUs:
  nodes: *node
  slices: *shared
  steps:
    - {add: {pods: {old: {cpu: 4}}}, started: {old: a}}
    - *first
    - {<<: *big, add: {pods: {big: {<<: *whole, cpu: 5}}}}
    - *joins

the card that the job awaits is drained too:
  nodes: *node
  slices: [{name: a, pool: a, node: a, devices: [{name: g, shared: true, has: {memory: "10"}}]}]
  steps:
    - {<<: *old, add: {pods: {old: *half}}}
    - {<<: *first, add: {pods: {part: &fifth {wants: [{name: r, takes: {memory: "2"}}]}}}}
    - {<<: *big, add: {pods: {big: *half}}}
    - {<<: *kept, add: {pods: {next: *fifth}}}
    - {end: [part], started: {big: a}}

a GPU is not drained if the job needs the awaited pod's in any case:
  nodes: {a: {gpus: 4}}
  pods: {old: {gpus: 3, runs: a}, big: {gpus: 2}}
  steps:
    - &reserves {wait: 16, reserved: {a: big}}
    - &one-joins {<<: *joins, add: {pods: {next: {gpus: 1}}}}

nor if enough GPUs are free:
  nodes: {a: {gpus: 4, cpu: 8}}
  pods: {old: {gpus: 1, runs: a, started: 60}, wide: {cpu: 4, runs: a, started: 0}, big: {gpus: 1, cpu: 5}}
  steps: [*reserves, *one-joins]

a plugin's GPUs are drained from when the awaited end is unknown until it is known:
  nodes: {a: {has: {nvidia.com/gpu: 4}}}
  pods:
    old: &two {gpus: 2, by: plugin, runs: a, started: 60, takes: 20}
    part: {gpus: 1, by: plugin, runs: a, started: 0}
    big: {gpus: 2, by: plugin}
  steps:
    - *reserves
    - {wait: 60}
    - {<<: *kept, add: {pods: {next: {gpus: 1, by: plugin}}}}
    - {change: {pods: {old: {<<: *two, takes: 600}}}, started: {next: a}}

overlapping pods do not keep the CPUs from the job:
  nodes: &plain {a: {gpus: 2, cpu: 8, memory: 8Gi}}
  pods: &beside-old {old: &long {cpu: 4, runs: a, started: 60}, p1: {cpu: 2, runs: a, started: 30}, p2: {cpu: 2, runs: a, started: 0}, big: {gpus: 1, cpu: 4}}
  steps:
    - *reserves
    - {<<: *kept, end: [p1], add: {pods: {next: {cpu: 2}}}}
    - {end: [p2], started: {big: a}}

nor the memory, while the CPUs that it does not lack are left over:
  nodes: *plain
  pods:
    old: {memory: 4Gi, cpu: 1, runs: a, started: 60}
    p1: {memory: 2Gi, runs: a, started: 30}
    p2: {memory: 2Gi, runs: a, started: 0}
    big: {gpus: 1, cpu: 1, memory: 4Gi}
  steps:
    - *reserves
    - {<<: *kept, end: [p1], add: {pods: {next: {memory: 2Gi}, lean: {cpu: 2}}}, started: {lean: a}}
    - {end: [p2], started: {big: a}}

CPUs are not drained if the awaited end is known:
  nodes: *plain
  pods: {<<: *beside-old, old: {<<: *long, limit: 60}}
  steps: [*reserves, {<<: *joins, end: [p1], add: {pods: {next: {cpu: 2}}}}]

nor if the job needs those of the awaited pod in any case:
  nodes: *plain
  pods: {old: {<<: *long, cpu: 5}, big: {gpus: 1, cpu: 4}}
  steps: [*reserves, {<<: *joins, add: {pods: {next: {cpu: 2}}}}]
