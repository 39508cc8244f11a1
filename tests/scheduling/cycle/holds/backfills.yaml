# Pods that reserved room is lent to, and that have to give it back. The words are those of reservations.yaml.

a guest beyond the remainder is lent the room, and reclaimed:
  nodes: &node {a: {gpus: 4}}
  quotas: {q: 4}
  pods: &owed {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - &reserves {wait: 15, reserved: {a: big}}
    - &guest {add: {pods: {guest: {gpus: 1, selector: {kubernetes.io/hostname: a}, metadata: {annotations: {dra-scheduler.dev/guest: "true"}}}}}, started: {guest: a}}
    - {end: [x], evicts: [guest]}
    - {end: [guest], started: {big: a}}

a guest within the remainder is not:
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  quotas: {q: 4}
  pods: *owed
  steps: [*reserves, {<<: *guest, started: {}, says: {guest: reserved for Pod default/big}}, {end: [x], started: {big: a}}]

a pod that has backfilled yields once its estimate is over:
  nodes: *node
  pods: &busy {x: &x {gpus: 2, runs: a, started: 0, limit: 120}, big: {gpus: 4}}
  steps:
    - *reserves
    - &backfills {add: {pods: {late: &late {gpus: 1, takes: 5}}}, started: {late: a}}
    - &ends {end: [x], wait: 4}
    - &yields {wait: 1.1, evicts: [late]}
    - &starts {end: [late], started: {big: a}}

but only when the job would then start, and the room stays reserved until then:
  nodes: {a: {gpus: 4}, b: {gpus: 4}}
  pods: {<<: *busy, y: {gpus: 4, runs: b, started: 0, limit: 600}}
  steps: [*reserves, *backfills, {wait: 90, reserved: {a: big}}, {end: [x], evicts: [late]}, *starts]

it yields together with a lower priority:
  nodes: *node
  pods: {x: {<<: *x, priority: 5}, big: {gpus: 4, priority: 5}}
  steps:
    - *reserves
    - {add: {pods: {late: {<<: *late, priority: 5}, low: {gpus: 1, priority: 1}}}, started: {late: a, low: a}}
    - *ends
    - {wait: 1.1, evicts: [late, low]}
    - {end: [late, low], started: {big: a}}

a gang that has backfilled yields as a whole:
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  pods: *busy
  steps:
    - *reserves
    - {add: {pods: {m: {<<: *late, group: g, count: 3}}, groups: {g: {min: 3}}}, started: {m-00: "*", m-01: "*", m-02: "*"}}
    - *ends
    - {wait: 1.1, evicts: [m-00, m-01, m-02]}

a pod does not yield if it ran before the reservation:
  nodes: *node
  pods: {<<: *busy, late: {<<: *late, runs: a, started: 0}}
  steps: [*reserves, *ends, &stays {wait: 60}, *starts]

nor if its time limit lets it end in time:
  nodes: *node
  pods: *busy
  steps: [*reserves, {<<: *backfills, add: {pods: {late: {<<: *late, limit: 90}}}}, *ends, *stays, *starts]

nor if it has a higher priority:
  nodes: *node
  pods: {x: {<<: *x, priority: 5}, big: {gpus: 4}}
  steps: [*reserves, {<<: *backfills, add: {pods: {late: {<<: *late, priority: 5}}}}, *ends, *stays, *starts]

nor if it is not preemptible:
  nodes: *node
  pods: *busy
  steps:
    - *reserves
    - {<<: *backfills, add: {pods: {late: {<<: *late, labels: {kai.scheduler/preemptibility: non-preemptible}}}}}
    - *ends
    - *stays
    - *starts

nor against a budget:
  nodes: *node
  pods: *busy
  objects:
    budget:
      {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b, namespace: default}, spec: {maxUnavailable: 0, selector: {matchLabels: {app: late}}}}
  steps: [*reserves, {<<: *backfills, add: {pods: {late: {<<: *late, labels: {app: late}}}}}, *ends, *stays, *starts]

nor to another job:
  nodes: *node
  pods: {x: {<<: *x, gpus: 3}, big: {gpus: 4}}
  steps: [*reserves, *backfills, {wait: 10}, {add: {pods: {other: {gpus: 1, limit: 5}}}, wait: 30}, {end: [x], evicts: [late]}]

a borrower yields to another, after its minimum runtime:
  nodes: *node
  quotas: {q: 0}
  objects:
    r: {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: r}, spec: {reclaimMinRuntime: 20m, resources: {gpu: {quota: 0, limit: -1, overQuotaWeight: 0}}}}
  pods: &of-q {x: {<<: *x, queue: q}, big: {gpus: 4, queue: q}}
  steps: [*reserves, &of-r {<<: *backfills, add: {pods: {late: {<<: *late, queue: r}}}}, *ends, {wait: 15}, *yields, *starts]

a pod within the quota of another queue does not yield:
  nodes: {a: {gpus: 4}, b: {gpus: 1, taints: ["other:NoSchedule"]}}
  quotas: {q: 4, r: 1}
  pods: *of-q
  steps: [*reserves, *of-r, *ends, *stays, *starts]

within the quota of the job's own queue, it yields once that job holds back later ones:
  nodes: *node
  quotas: {q: 4}
  pods: *of-q
  steps: [*reserves, &of-own {<<: *backfills, add: {pods: {late: {<<: *late, queue: q}}}}, *ends, {wait: 95}, {wait: 25, evicts: [late]}, *starts]

a pod yields the room in its queue's limit:
  nodes: {a: {gpus: 8}}
  quotas: {q: {quota: 0, limit: 4}}
  pods: *of-q
  steps: [{wait: 15}, *of-own, *ends, *yields, *starts]

a queue's default run time makes no pod yield:
  nodes: *node
  objects:
    q: {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: q}, spec: {defaultRunTime: 5m, resources: {gpu: {quota: 0, limit: -1}}}}
  pods: *of-q
  steps: [*reserves, {<<: *backfills, add: {pods: {late: {gpus: 1, queue: q}}}}, *ends, *stays, *starts]
