# A job within its quota waits only for an earlier one that is within its own. The words are those of reservations.yaml.

a job within its quota takes the room that a larger one of its queue has reserved:
  nodes: &one {a: {gpus: 4}}
  quotas: &halves {q: 2, r: 2}
  pods: &too-large {x: {gpus: 2, runs: a, queue: r}, big: {gpus: 3, queue: q, priority: 5}}
  steps:
    - &reserves {wait: 15, reserved: {a: big}}
    - {add: {pods: {small: &small {gpus: 1, queue: q, priority: 5}}}, started: {small: a}}

it evicts a borrower from that room:
  nodes: *one
  quotas: *halves
  pods: {<<: *too-large, extra: {gpus: 2, runs: a, queue: r, started: 10}}
  steps: [*reserves, {add: {pods: {small: *small}}, evicts: [extra]}, {end: [extra], started: {small: a}}]

it takes the room that is reserved in the queue's limit:
  nodes: {a: {gpus: 8}}
  quotas: {q: {quota: 4, limit: 4}}
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, says: {big: room in its queue is reserved}}
    - {add: {pods: {small: {gpus: 1, queue: q}}}, started: {small: a}}

but not once a job that fits the quota has waited there for two hours:
  nodes: {a: {gpus: 8}}
  quotas: {q: {quota: 4, limit: 4}}
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 119}
    - &passes {add: {pods: {small: {gpus: 1, queue: q}}}, started: {small: a}}
    - {wait: 2}
    - {add: {pods: {late: {gpus: 1, queue: q}}}, says: {late: reserved for Pod default/big}}
    - {end: [x, small], started: {big: a}}

a non-preemptible job then holds back only its like:
  nodes: {a: {gpus: 8}}
  quotas: {q: 4}
  pods: {x: {gpus: 1, runs: a, queue: q, is: non-preemptible}, big: {gpus: 4, queue: q, is: non-preemptible}}
  steps:
    - {wait: 121}
    - {add: {pods: {late: {gpus: 1, queue: q, is: non-preemptible}}}, says: {late: reserved for Pod default/big}}
    - *passes

without a limit it keeps its node from them:
  nodes: {a: {gpus: 4}}
  quotas: {q: 4}
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 119}
    - *passes
    - {wait: 2}
    - {add: {pods: {late: {gpus: 1, queue: q}}}, says: {late: reserved for Pod default/big}}
    - {end: [x, small], started: {big: a}}

no job is held back once it is three days old:
  nodes: {a: {gpus: 4}}
  quotas: {q: 4}
  pods: {x: {gpus: 1, runs: a, queue: q, limit: 6000}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 121}
    - {add: {pods: {late: {gpus: 1, queue: q}}}, wait: 4319, says: {late: reserved for Pod default/big}}
    - {wait: 1, started: {late: a}}
  restarts: [never, stored]

a job that is larger than the quota holds them back while only its own queue is in its way:
  nodes: {a: {gpus: 8}}
  quotas: &four-each {q: 4, r: 4}
  pods: &borrows {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 8, queue: q}}
  steps:
    - {wait: 119}
    - *passes
    - {wait: 2}
    - &held {add: {pods: {late: {gpus: 1, queue: q}}}, says: {late: reserved for Pod default/big}}
    - {end: [x, small], started: {big: a}}

it does so in the queue's limit too:
  nodes: {a: {gpus: 8}}
  quotas: {q: {quota: 2, limit: 4}}
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps: [{wait: 121}, *held, {end: [x], started: {big: a}}]

but not while another queue has a part of their parent's limit:
  nodes: {a: {gpus: 8}}
  quotas: {top: {quota: 4, limit: 4}, q: {quota: 2, parent: top}, r: {quota: 2, parent: top}}
  pods: {x: {gpus: 1, runs: a, queue: r}, big: {gpus: 4, queue: q}}
  steps: [{wait: 121}, *passes]

it begins when the last pod of another queue has left its room:
  nodes: {a: {gpus: 8}}
  quotas: *four-each
  pods: {<<: *borrows, other: {gpus: 1, runs: a, queue: r}}
  steps: [{wait: 121}, *passes, {end: [other]}, *held]

it ends when another queue takes some of that room:
  nodes: {a: {gpus: 8}}
  quotas: *four-each
  pods: *borrows
  steps: [{wait: 121}, *held, {add: {pods: {other: {gpus: 1, queue: r}}}, wait: 1, started: {other: a, late: a}}]

another queue's pod beside its room changes nothing:
  nodes: {a: {gpus: 8}, b: {gpus: 1}}
  quotas: *four-each
  pods: {<<: *borrows, other: {gpus: 1, runs: b, queue: r}}
  steps: [{wait: 121}, *held]

a job that is held back takes no other queue below its quota:
  nodes: &beside {a: {gpus: 8}, b: {gpus: 5}}
  quotas: *four-each
  pods: {<<: *borrows, other: {gpus: 5, runs: b, queue: r}}
  steps: [{wait: 121}, *held]

it still reclaims what another queue borrows:
  nodes: *beside
  quotas: *four-each
  pods: {<<: *borrows, other: {gpus: 4, runs: b, queue: r}, extra: {gpus: 1, runs: b, queue: r}}
  steps: [{wait: 121}, {add: {pods: {late: {gpus: 1, queue: q}}}, evicts: [extra]}]

another queue's placeholder in its room changes nothing:
  nodes: {a: {gpus: 8}}
  quotas: *four-each
  pods: {<<: *borrows, spare: {gpus: 1, runs: a, queue: r, priority: -10}}
  steps: [{wait: 121}, *held]

a job that is larger than the cluster holds back nobody:
  nodes: {a: {gpus: 8}}
  quotas: *four-each
  pods: {<<: *borrows, big: {gpus: 9, queue: q}}
  steps: [{wait: 121}, *passes]

nor does one that may not borrow:
  nodes: {a: {gpus: 8}}
  quotas: *four-each
  pods: {<<: *borrows, big: {gpus: 8, queue: q, is: non-preemptible}}
  steps: [{wait: 121}, *passes]

the hold-back ends when the limit is lowered below the job:
  nodes: {a: {gpus: 8}}
  quotas: *four-each
  pods: *borrows
  steps: [{wait: 121}, *held, {add: {quotas: {q: {quota: 4, limit: 7}}}, wait: 1, started: {late: a}}]

an unlimited quota gives no such right:
  nodes: {a: {gpus: 8}}
  quotas: {q: {quota: -1, limit: 4}}
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps: [{wait: 15}, {add: {pods: {small: {gpus: 1, queue: q}}}, says: {small: reserved for Pod default/big}}]

nor does what the written quotas leave:
  nodes: {a: {gpus: 4}, b: {gpus: 2}}
  quotas: {q: 2, default-queue: -1}
  pods: {x: {gpus: 1, runs: a}, team: {gpus: 2, runs: b, queue: q}, big: {gpus: 4}}
  steps: [*reserves, {add: {pods: {small: {gpus: 1}}}, says: {small: reserved for Pod default/big}}]

it waits for an earlier job within quota, until that one is above it:
  nodes: {a: {gpus: 4}, b: {gpus: 1, labels: {small: "yes"}}}
  quotas: {q: 4, r: 2}
  pods: &owed {x: {gpus: 1, runs: a, queue: r}, big: {gpus: 4, queue: q}}
  steps:
    - *reserves
    - {add: {pods: {late: {gpus: 1, queue: r, selector: {kubernetes.io/hostname: a}}}}, says: {late: reserved for Pod default/big}}
    - {add: {pods: {own: {gpus: 1, queue: q}}}, started: {own: b, late: a}}

it does not wait for a job that may not evict:
  nodes: *one
  quotas: &ample {q: 4, r: 2}
  pods: &polite {<<: *owed, big: {gpus: 4, queue: q, spec: &never {preemptionPolicy: Never}}}
  steps: [*reserves, {add: {pods: {late: {gpus: 1, queue: r}}}, started: {late: a}}]

unless it may not evict either:
  nodes: *one
  quotas: *ample
  pods: *polite
  steps: [*reserves, {add: {pods: {late: {gpus: 1, queue: r, spec: *never}}}, says: {late: reserved for Pod default/big}}]

or eviction is off:
  eviction: "off"
  nodes: *one
  quotas: *ample
  pods: *owed
  steps: [*reserves, {add: {pods: {late: {gpus: 1, queue: r}}}, says: {late: reserved for Pod default/big}}]

it does not wait for a later job of another queue:
  nodes: {a: {gpus: 4}}
  quotas: {q: 4, r: 3}
  pods:
    x: {gpus: 1, runs: a, queue: r}
    early: {gpus: 1, queue: r, spec: {schedulingGates: [{name: wait}]}}
  steps:
    - {wait: 1}
    - {add: {pods: {big: {gpus: 4, queue: q}}}, wait: 16, reserved: {a: big}}
    - {change: {pods: {early: {gpus: 1, queue: r, metadata: {creationTimestamp: "2030-01-01T00:59:50Z"}}}}, started: {early: a}}

it does not wait for a guest:
  nodes: *one
  quotas: *halves
  pods: {x: {gpus: 2, runs: a, queue: r}, big: {gpus: 3, metadata: {annotations: {dra-scheduler.dev/guest: "true"}}}}
  steps: [*reserves, {add: {pods: {small: {gpus: 1, queue: q}}}, started: {small: a}}]

no pod waits for a placeholder:
  nodes: *one
  quotas: {q: 4, r: 0}
  pods: {x: {gpus: 1, runs: a, queue: r}, big: {gpus: 4, queue: q, priority: -10}}
  steps: [*reserves, {add: {pods: {late: {gpus: 1, queue: r}}}, started: {late: a}}]

a negative priority that is protected is no placeholder:
  nodes: *one
  quotas: {q: 4, r: 2}
  pods: {x: {gpus: 1, runs: a, queue: r, is: non-preemptible}, big: {gpus: 4, queue: q, priority: -10, is: non-preemptible}}
  steps: [*reserves, {add: {pods: {late: {gpus: 1, queue: r}}}, says: {late: reserved for Pod default/big}}]

with only its own Queue left, a job awaits later jobs beside a lasting borrower of a deleted queue:
  nodes: {a: {gpus: 4}}
  quotas: {q: 4}
  pods:
    old: {gpus: 1, runs: a, queue: deleted, started: 4000000}
    x: {gpus: 1, runs: a, queue: q, started: 0, limit: 10}
    big: {gpus: 4, queue: q}
  steps:
    - {wait: 5}
    - {add: {pods: {y: {gpus: 1, queue: q, limit: 60}}}, started: {y: a}}
    - {end: [x], wait: 11, reserved: {a: big}}
    - {end: [y], evicts: [old]}
    - {end: [old], started: {big: a}}

nobody is moved for a gang whose members pass a reserved limit only one by one:
  nodes: {a: {gpus: 2}, b: {gpus: 2}, c: {gpus: 1}, d: {gpus: 1}, e: {gpus: 5}}
  quotas:
    dept: {quota: 9, limit: 9}
    q: {quota: 5, spec: &below {parentQueue: dept}}
    r: {quota: 2, spec: *below}
    out: 2
  pods:
    x: {gpus: 1, runs: a, queue: r, started: 0, moves: true}
    y: {gpus: 1, runs: b, queue: r, started: 0, moves: true}
    old: {gpus: 3, runs: e, queue: q, started: 0, limit: 600}
    other: {gpus: 2, runs: e, queue: out, started: 0, limit: 600}
    big: {gpus: 5, queue: q}
  steps:
    - {wait: 15, reserved: {e: big}}
    - add: {pods: {m: {gpus: 2, group: g, count: 2}}, groups: {g: {min: 2, queue: q}}}
      says: {m-00: "without another place"}
