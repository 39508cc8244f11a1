# Worlds of `gpu_worlds`. A pod also has `hours` (its limit; running pods have just started) and `waited` (minutes).
# `starts` has, by job and in the order of the line, the hours until its expected start, or null for none.
# With `is_played`, the loop runs the case too.

jobs start one after the other:
  nodes: {n: {gpus: 2}}
  pods:
    run: {gpus: 2, runs: n, hours: 2}
    a: {gpus: 2, hours: 1, waited: 3}
    b: {gpus: 1, hours: 4, waited: 2}
    c: {gpus: 2, hours: 1, waited: 1}
  starts: {a: 2, b: 3, c: 7}

a higher priority is ahead:
  nodes: {n: {gpus: 1}}
  pods:
    run: {gpus: 1, runs: n, hours: 2}
    a: {gpus: 1, hours: 1, waited: 3}
    b: {gpus: 1, hours: 4, priority: 10}
  starts: {b: 2, a: 6}

nothing follows a pod without a run time:
  nodes: {n: {gpus: 1}}
  pods:
    run: {gpus: 1, runs: n, hours: 2}
    a: {gpus: 1, waited: 2}
    b: {gpus: 1, hours: 1, waited: 1}
  starts: {a: 2, b: null}

a cluster without run times has only positions:
  nodes: {n: {gpus: 1}}
  pods: {run: {gpus: 1, runs: n}, a: {gpus: 1, waited: 2}, b: {waited: 1}}
  starts: {a: null, b: null}

a pod that is long overdue may stay:
  nodes: {n: {gpus: 1, count: 2}}
  pods:
    late: {gpus: 1, runs: n-00, hours: 1, started: 9000}
    run: {gpus: 1, runs: n-01, hours: 5}
    a: {gpus: 1}
  starts: {a: 5}

a job that can never fit holds up nobody:
  nodes: {n: {gpus: 2}}
  pods:
    run: {gpus: 2, runs: n, hours: 2}
    huge: {gpus: 4, hours: 1, waited: 90}
    a: {gpus: 2, hours: 1}
  starts: {huge: null, a: 2}

a gang reserves, and only a short job passes it:
  nodes: {n: {gpus: 2, count: 2}}
  groups: {g: {min: 2}}
  pods:
    early: {gpus: 2, runs: n-00, hours: 1}
    late: {gpus: 2, runs: n-01, hours: 4}
    member: {gpus: 2, count: 2, group: g, hours: 1, waited: 3}
    long: {gpus: 1, hours: 9, waited: 2}
    short: {gpus: 1, hours: 2, waited: 1}
  starts: {g: 4, long: 5, short: 1}

a long pod of a DaemonSet passes a reservation:
  nodes: {n: {gpus: 2, count: 2}}
  groups: {g: {min: 2}}
  pods:
    early: {gpus: 2, runs: n-00, hours: 1}
    late: {gpus: 2, runs: n-01, hours: 4}
    member: {gpus: 2, count: 2, group: g, hours: 1, waited: 30}
    agent:
      gpus: 1
      hours: 9
      waited: 2
      metadata: {ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: agent, uid: agent, controller: true}]}
  starts: {g: 10, agent: 1}

without reservations the long job passes:
  reserve_after: -1
  nodes: {n: {gpus: 2, count: 2}}
  groups: {g: {min: 2}}
  pods:
    early: {gpus: 2, runs: n-00, hours: 1}
    late: {gpus: 2, runs: n-01, hours: 4}
    member: {gpus: 2, count: 2, group: g, hours: 1, waited: 3}
    long: {gpus: 1, hours: 9, waited: 2}
  starts: {g: 10, long: 1}

a gang waits for a whole rack:
  nodes:
    a: {gpus: 1, count: 2, labels: {rack: a}}
    b: {gpus: 1, count: 2, labels: {rack: b}}
  topologies: {default: {levels: [rack]}}
  groups: {g: {min: 2, required: rack}}
  pods:
    one: {gpus: 1, runs: a-00, hours: 1}
    two: {gpus: 1, runs: b-00, hours: 2}
    three: {gpus: 1, runs: b-01, hours: 3}
    four: {gpus: 1, runs: a-01, hours: 4}
    member: {gpus: 1, count: 2, group: g}
  starts: {g: 3}

only the nodes that a pod selects count:
  nodes: {a: {gpus: 1}, b: {gpus: 1, labels: {model: new}}}
  pods:
    one: {gpus: 1, runs: a, hours: 1}
    two: {gpus: 1, runs: b, hours: 6}
    picky: {gpus: 1, selector: {model: new}, waited: 2}
    any: {gpus: 1, waited: 1}
  starts: {picky: 6, any: 1}

a pod waits for the one that it avoids:
  nodes: {n: {gpus: 2}}
  pods:
    avoided: {runs: n, hours: 3, labels: {app: x}}
    run: {gpus: 2, runs: n, hours: 1}
    a: {gpus: 1, anti: [{by: host, of: {app: x}}]}
  starts: {a: 3}

a limit holds a queue back although devices are free:
  nodes: {n: {gpus: 4}}
  quotas: {q: {quota: 1, limit: 1}}
  pods:
    run: {gpus: 1, runs: n, hours: 2, queue: q}
    a: {gpus: 1, hours: 1, queue: q, waited: 2}
    b: {gpus: 1, hours: 1, queue: q, waited: 1}
  starts: {a: 2, b: 3}

a later job that may use any model reserves nothing ahead of a gang at the limit of one:
  is_played: true
  evicts: true
  nodes: {a: &big {gpus: 4, labels: {model: big}}, b: *big, s: &small {gpus: 1, labels: {model: small}}}
  quotas: {q: {quota: 12, spec: {deviceResources: [{name: big, nodeSelector: {model: big}, quota: 8, limit: 8}]}}}
  groups: {g: {min: 2, queue: q}}
  pods: &at-limit
    x: {gpus: 4, runs: a, hours: 2, queue: q}
    y: {gpus: 4, runs: b, hours: 2, queue: q}
    member: {gpus: 4, count: 2, group: g, hours: 12, selector: {model: big}, waited: 3}
    more: {gpus: 2, hours: 1, queue: q, selector: {model: big}, waited: 2}
    any: {gpus: 2, hours: 20, queue: q, waited: 1}
    z: {gpus: 1, runs: s, hours: 1.7, queue: q}
  starts: {g: 2, more: 14, any: 14}

the limit is kept while the pods that fill it end one by one:
  is_played: true
  nodes: &models {a: *big, b: *big, c: *big, s: *small}
  quotas: &of-model {q: {spec: {deviceResources: [{name: big, nodeSelector: {model: big}, quota: 0, limit: 8}]}}}
  groups: {g: {min: 2, queue: q}}
  pods: {<<: *at-limit, x: {gpus: 4, runs: a, hours: 1.5, queue: q}}
  starts: {g: 2, more: 14, any: 14}

a job that is kept out of the limit of one model takes another:
  is_played: true
  nodes: *models
  quotas: *of-model
  groups: {g: {min: 2, queue: q}}
  pods:
    <<: *at-limit
    x: {gpus: 4, runs: a, hours: 1.5, queue: q}
    any: {gpus: 1, hours: 20, queue: q, waited: 1}
  starts: {g: 2, more: 14, any: 1.7}

a reserved limit is lent to a short job, and free nodes stay open to other queues:
  is_played: true
  nodes: {n: {gpus: 8}}
  quotas: {q: {quota: 0, limit: 4}, r: {quota: 0}}
  pods:
    x: {gpus: 2, runs: n, hours: 1, queue: q}
    y: {gpus: 2, runs: n, hours: 4, queue: q}
    large: {gpus: 4, hours: 1, queue: q, waited: 5}
    long: {gpus: 1, hours: 9, queue: q, waited: 4}
    short: {gpus: 1, hours: 2, queue: q, waited: 3}
    z: {gpus: 4, runs: n, hours: 0.5, queue: r}
    other: {gpus: 4, hours: 9, queue: r, waited: 1}
  starts: {large: 4, long: 5, short: 1, other: 0.5}

the queue within its quota is served first:
  nodes: {n: {gpus: 2}}
  quotas: {q: 1, r: 1}
  pods:
    long: {gpus: 1, runs: n, hours: 9, queue: q}
    run: {gpus: 1, runs: n, hours: 1, queue: q}
    a: {gpus: 1, hours: 1, queue: q, waited: 2}
    b: {gpus: 1, hours: 2, queue: r, waited: 1}
  starts: {a: 3, b: 1}

a job within quota passes a large one of its queue:
  nodes: {n: {gpus: 4}}
  quotas: {q: 4}
  pods: &behind-large
    run: {gpus: 1, runs: n, hours: 1, queue: q}
    big: {gpus: 4, hours: 1, queue: q, waited: 30}
    a: {gpus: 1, hours: 3, queue: q, waited: 1}
  starts: {big: 3, a: 0}

but not once that holds it back:
  nodes: {n: {gpus: 4}}
  quotas: {q: 4}
  pods: {<<: *behind-large, big: {gpus: 4, hours: 1, queue: q, waited: 121}}
  starts: {big: 1, a: 2}

a job that borrows holds it back too:
  nodes: {n: {gpus: 4}}
  quotas: {q: 2, r: 2}
  pods: &behind-borrower {<<: *behind-large, big: {gpus: 4, hours: 1, queue: q, waited: 121}}
  starts: {big: 1, a: 2}

unless another queue is in its way:
  nodes: {n: {gpus: 4}}
  quotas: {q: 2, r: 2}
  pods: {<<: *behind-borrower, other: {gpus: 1, runs: n, hours: 1, queue: r}}
  starts: {big: 3, a: 0}

it passes an earlier job within quota that may not evict:
  nodes: {n: {gpus: 4}}
  quotas: {q: 4, r: 2}
  evicts: true
  pods:
    run: {gpus: 1, runs: n, hours: 1, queue: r}
    other: {gpus: 3, runs: n, hours: 0.5, queue: s}
    big: {gpus: 4, hours: 1, queue: q, waited: 30, spec: {preemptionPolicy: Never}}
    a: {gpus: 1, hours: 3, queue: r, waited: 1}
  starts: {big: 3.5, a: 0.5}

a guest beyond the remainder starts after a later job within quota:
  nodes: {n: {gpus: 1}}
  quotas: {q: 1}
  pods:
    run: {gpus: 1, runs: n, hours: 1, queue: q}
    guest: {gpus: 1, hours: 1, waited: 2, metadata: {annotations: {dra-scheduler.dev/guest: "true"}}}
    a: {gpus: 1, hours: 2, queue: q, waited: 1}
  reserve_after: -1
  starts: {guest: 3, a: 1}

the default class of a job does not put it before an older guest:
  nodes: {n: {gpus: 1}}
  quotas: {q: 0}
  priorities: {train: 50}
  pods:
    run: {gpus: 1, runs: n, hours: 1, queue: q}
    guest: {gpus: 1, hours: 1, waited: 2, metadata: {annotations: {dra-scheduler.dev/guest: "true"}}}
    a: {gpus: 1, hours: 2, queue: q, waited: 1}
  reserve_after: -1
  starts: {guest: 1, a: 2}

the surplus of a gang takes room too:
  nodes: {n: {gpus: 3}}
  groups: {g: {min: 2}}
  pods:
    run: {gpus: 3, runs: n, hours: 1}
    member: {gpus: 1, count: 3, group: g, hours: 2, waited: 2}
    a: {gpus: 3, hours: 1, waited: 1}
  starts: {g: 1, a: 3}

a gated pod has a position and no time:
  nodes: {n: {gpus: 1}}
  pods:
    run: {gpus: 1, runs: n, hours: 1}
    gated: {gpus: 1, hours: 1, waited: 2, spec: {schedulingGates: [{name: x}]}}
    a: {gpus: 1, waited: 1}
  starts: {gated: null, a: 1}

a Job whose deadline passes while it waits never starts:
  nodes: {n: {gpus: 1}}
  objects:
    job:
      apiVersion: batch/v1
      kind: Job
      metadata: {name: w, namespace: default, uid: w}
      spec: {activeDeadlineSeconds: 3600}
      status: {startTime: "2030-01-01T00:59:50Z"}
  pods:
    run: {gpus: 1, runs: n, hours: 2}
    doomed:
      gpus: 1
      waited: 2
      metadata: {ownerReferences: [{apiVersion: batch/v1, kind: Job, name: w, uid: w, controller: true}]}
    a: {gpus: 1, waited: 1}
  starts: {doomed: null, a: 2}

a share of a device is free before the whole:
  nodes: {n: {}}
  slices: [{node: n, devices: [{name: d, shared: true, has: {memory: 80}}]}]
  pods:
    run: {runs: n, hours: 1, wants: {requests: [{name: r, takes: {memory: 80}}], has: [{device: p/d, takes: {memory: 80}}], users: [run]}}
    half: {hours: 2, waited: 3, wants: [{name: r, takes: {memory: 40}}]}
    other: {hours: 5, waited: 2, wants: [{name: r, takes: {memory: 40}}]}
    third: {hours: 1, waited: 1, wants: [{name: r, takes: {memory: 40}}]}
  starts: {half: 1, other: 1, third: 3}

what a reserving job leaves over goes at once to a queue that was served before it:
  nodes: {n: {gpus: 8}}
  quotas: {a: 4, b: 4, c: 8}
  pods:
    run: {gpus: 8, runs: n, hours: 10, queue: c}
    first: {gpus: 2, hours: 8, queue: a, waited: 3600}
    second: {gpus: 1, hours: 8, queue: b, waited: 60}
  starts: {first: 10, second: 10}
