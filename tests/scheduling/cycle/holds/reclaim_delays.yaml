# A job above its quota spares costly victims for half an hour. The words are those of reservations.yaml; `delay` is the setting.

a small job waits for half an hour before it stops a long run:
  nodes: &one {a: {gpus: 3}}
  quotas: &quotas {own: {weight: 2}, other: 0}
  pods: &costly
    long: &long {gpus: 3, runs: a, queue: other, started: 36000}
    job: &job {gpus: 2, queue: own}
  steps:
    - {wait: 10, says: {job: "reclaim: delayed until"}}
    - {wait: 19.9}
    - &evicts {wait: 0.1, evicts: [long]}
    - {end: [long], started: {job: a}}

the delay does not need reservations:
  {nodes: *one, quotas: *quotas, pods: *costly, seconds: -1, steps: [{wait: 29.9, reserved: {}}, *evicts]}

the setting gives the length of the delay:
  {nodes: *one, quotas: *quotas, pods: *costly, delay: 60, steps: [{wait: 0.9}, *evicts]}

or turns the delay off:
  nodes: *one
  quotas: *quotas
  pods: {long: *long}
  delay: 0
  steps: &at-once [{add: {pods: {job: *job}}, evicts: [long]}]

cheap victims go at once:
  {nodes: *one, quotas: *quotas, pods: {long: {<<: *long, started: 3600}}, steps: *at-once}

a job within its quota is not delayed:
  {nodes: *one, quotas: {own: 2, other: 0}, pods: {long: *long}, steps: *at-once}

nor is one whose quota is raised:
  {nodes: *one, quotas: *quotas, pods: *costly, steps: [{change: {quotas: {own: 2, other: 0}}, evicts: [long]}]}

nor one whose quota comes free:
  nodes: {a: {gpus: 3}, b: {gpus: 1}}
  quotas: {own: {quota: 2, weight: 2}, other: 0}
  pods: {<<: *costly, mine: {gpus: 1, runs: b, queue: own}}
  steps: [{wait: 1, says: {job: "reclaim: delayed until"}}, {end: [mine], evicts: [long]}]

a job preempts by priority instead of waiting:
  nodes: &two {a: {gpus: 3}, b: {gpus: 2}}
  quotas: {own: 3, other: 0}
  pods: {long: *long, low: {gpus: 2, runs: b, queue: own, priority: -1, started: 36000}}
  steps: [{add: {pods: {job: *job}}, evicts: [low]}]

a running gang does not wait for its missing member:
  nodes: *two
  quotas: {own: {quota: 3, weight: 2}, other: 0}
  groups: {g: {min: 2, queue: own}}
  pods: {long: *long, first: {gpus: 2, runs: b, group: g}}
  steps: [{add: {pods: {second: {gpus: 2, group: g}}}, evicts: [long]}]

a delayed job takes room that comes free:
  nodes: *two
  quotas: *quotas
  pods: &bits
    long: *long
    x: &bit {gpus: 1, runs: b, queue: other, started: 36000, limit: 900}
    y: *bit
    job: *job
  steps:
    - {wait: 1, says: {job: "reclaim: delayed until"}, reserved: {}}
    - {end: [x, y], started: {job: b}}

a delayed job takes victims that have become cheap:
  nodes: *two
  quotas: *quotas
  pods: {<<: *bits, y: {<<: *bit, started: 60}}
  steps: [{wait: 1}, {end: [x], wait: 2, evicts: [y]}]

a later job within the quota does not wait for the delay:
  nodes: *one
  quotas: {own: 1, other: 0}
  pods: *costly
  steps: [{add: {pods: {later: {gpus: 1, queue: own}}}, evicts: [long]}]

equal jobs each have their own delay:
  nodes: {a: {gpus: 4}, b: {gpus: 4}, c: {gpus: 3}, d: {gpus: 3}, e: {gpus: 2}}
  quotas: *quotas
  pods:
    long: {<<: *long, gpus: 4}
    longer: {<<: *long, gpus: 4, runs: b, started: 40000}
    job: &whole {gpus: 4, queue: own}
    x: {<<: *long, gpus: 3, runs: c}
    y: {<<: *long, gpus: 3, runs: d}
    z: {<<: *long, gpus: 2, runs: e}
  steps:
    - {wait: 10}
    - {add: {pods: {second: *whole}}, wait: 19.9}
    - *evicts
    - {end: [long], wait: 9.9, started: {job: a}}
    - {wait: 0.1, evicts: [longer]}

new members do not renew the delay of a gang:
  nodes: *one
  quotas: *quotas
  groups: {g: {min: 2, queue: own}}
  pods: {long: *long, m: &members {gpus: 1, group: g, count: 2}}
  steps:
    - {wait: 20}
    - {delete: [m-00, m-01]}
    - {add: {pods: {n: *members}}, wait: 9.9}
    - *evicts
