# Jobs without devices beside jobs with GPUs, in queues that omit cpu. The words are those of reservations.yaml.

a pod without GPUs gets only what the reservation of a borrower leaves over:
  nodes: &node {a: {gpus: 4, cpu: 8}}
  quotas: &weights {ml: 0, etl: 0}
  pods: &pods
    x: &x {runs: a, queue: etl, cpu: 4}
    big: &big {gpus: 4, cpu: 7, queue: ml}
  steps:
    - &reserves {wait: 15, reserved: {a: big}}
    - &kept {add: &late {pods: {late: &prep {queue: etl, cpu: 4}}}, says: {late: reserved for}}
    - {add: {pods: {tiny: {queue: etl}}}, started: {tiny: a}}
    - {end: [x], started: {big: a}}
    - {end: [big], started: {late: a}}

a pod without GPUs does not pass a job that is larger than its fair share:
  nodes: *node
  quotas: &three {ml: 0, etl: 0, other: 0}
  pods: *pods
  steps:
    - *reserves
    - {add: &rival {pods: {rival: {<<: *big, queue: other}}}}
    - *kept

a pod within a written cpu quota passes a borrower:
  nodes: *node
  quotas: {ml: 0, etl: &written {resources: {cpu: {quota: -1, limit: -1}}}}
  pods: *pods
  steps: &passes [*reserves, {add: *late, started: {late: a}}]

a pod within its department's cpu quota passes a borrower of another department:
  nodes: *node
  quotas: {ml: 0, data: *written, etl: {parent: data}}
  pods: *pods
  steps: *passes

the cpu quota of a common parent lets no pod pass:
  nodes: *node
  quotas: {all: *written, ml: {parent: all}, etl: {parent: all}}
  pods: *pods
  steps: [*reserves, *kept]

a pod without GPUs that is not preemptible passes a borrower:
  nodes: *node
  quotas: *weights
  pods: *pods
  steps: [*reserves, {add: {pods: {late: {<<: *prep, priority: 100}}}, started: {late: a}}]

a job without GPUs keeps its reservation from borrowers, but not from a job that could evict it:
  nodes: *node
  quotas: &owner {ml: 0, etl: 0, owner: 1}
  pods: {x: *x, big: &wide {queue: etl, cpu: 8}}
  steps:
    - *reserves
    - {add: {pods: {borrows: {gpus: 1, queue: ml}}}}
    - {add: &owns {pods: {owns: {gpus: 1, queue: owner}}}, started: {owns: a}}
    - {end: [x, owns], started: {big: a}}

a job without GPUs that is not preemptible keeps its reservation from all:
  nodes: *node
  quotas: *owner
  pods: {x: {<<: *x, priority: 100}, big: {<<: *wide, priority: 100}}
  steps: [*reserves, {add: *owns}, {end: [x], started: {big: a}}]

jobs without GPUs and borrowers reserve in the order in which they came:
  nodes: *node
  quotas: *three
  pods: {x: *x, first: *wide}
  steps:
    - {wait: 1}
    - {add: {pods: {big: *big}}}
    - {wait: 1}
    - {add: {pods: {second: *wide}}}
    - {wait: 1}
    - {add: *rival}
    - {wait: 20, reserved: {a: first}}
    - {end: [x], started: {first: a}, reserved: {a: big}}
    - {end: [first], started: {big: a}, reserved: {a: second}}
    - {end: [big], started: {second: a}, reserved: {a: rival}}
