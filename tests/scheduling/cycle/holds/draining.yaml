# Partly used cards beside an awaited pod whose end is unknown. The words are those of reservations.yaml.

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
