S5a a consolidation that fails leaves nothing behind:
  world:
    nodes: {n1: {gpus: 4}, n2: {gpus: 3}}
    groups: {a: {min: 1}}
    pods: {a: {runs: {n1: 2, n2: 1}, gpus: 2, group: a, moves: true}}
  steps:
    more than is idle: {pods: {three: {gpus: 3}}, waits: {three: 0/2 nodes}, charged: {default-queue: 6}}

# In S5a counting refuses before any trial. With one more GPU, pods are moved by trial and put back.
S5b so does one that fails after its trials:
  like: S5a
  world: {nodes: {n1: {gpus: 5}}}
  steps:
    as much as is idle: {pods: {two: {gpus: 2}}, waits: {two: consolidation}, charged: {default-queue: 6}}
  onServer: {steps: {as much as is idle: {waits: {two: needs 2 matching free devices (at most 1 free)}}}}

S24 a promise outlasts a long termination and a restart:
  world:
    nodes: {n1: {gpus: 2}}
    pods: {old: {runs: n1}, young: {runs: n1, started: 100, grace: 60}}
  steps:
    asks: {pods: {high: &high {priority: 75}}, seconds: 30, evicts: young, waits: {high: nominated to node n1}}
    restart: {restarts: true, pods: {third: {}}, seconds: 29, waits: {high: nominated to node n1, third: 0/1 nodes}}
    gone: {seconds: 2, binds: high@n1, devices: {high: [g1]}}

S26a an older pod goes if a budget protects the younger:
  world:
    nodes: {n1: {gpus: 2}}
    budgets: {b: 0}
    pods: {v1: {runs: n1, started: 100, budget: b}, v2: {runs: n1}}
  steps:
    asks: {pods: {high: *high}, evicts: v2, binds: high@n1}

S26b a budget is counted over all victims:
  like: S26a
  world: {budgets: {b: 1}, pods: {v2: {budget: b}}}
  steps:
    asks: {pods: {high: {priority: 75, gpus: 2}}, waits: {high: PodDisruptionBudget default/b}}

S26c a 429 for the first victim spares the others and ends the promise:
  world:
    nodes: {n1: {gpus: 3}}
    pods: {v1: {runs: n1, budget: b}, v2: {runs: n1}, v3: {runs: n1}}
  steps:
    promised: {binder: paused, pods: {high: {priority: 75, gpus: 3}}, waits: {high: nominated to node n1}}
    a budget comes first: {adds: {budgets: {b: 0}}, waits: {high: 0/1 nodes*PodDisruptionBudget default/b}}

S30a a pod with a template claim is moved:
  world:
    nodes: {n1: {gpus: 2}, n2: {gpus: 2}}
    claims: {bc: {requests: &gpu [{name: r, class: gpu.nvidia.com}], has: [n2/g0], users: [b, c]}}
    pods: {a: {runs: n1, by: template, moves: true}, b: &tied {runs: n2, claims: [bc], moves: true}, c: *tied}
  steps:
    asks: {pods: {two: {gpus: 2}}, evicts: a, reason: Consolidate, binds: "a@n2, two@n1"}

S30b pods with a named claim are not moved:
  like: S30a
  world:
    claims: {ad: {requests: *gpu, has: [n1/g0], users: [a, d]}}
    pods: {a: {claims: [ad]}, d: {runs: n1, claims: [ad], moves: true}}
  steps:
    asks: {pods: {two: {gpus: 2}}, waits: {two: tied to a named ResourceClaim}}
  onServer: {steps: {asks: {waits: {two: needs 2 matching free devices (at most 1 free)}}}}

S31 victims on several nodes are not added up for one pod:
  world:
    nodes: {n: {count: 4, gpus: 8}}
    pods: {high: {runs: {n-*: 6}, priority: 75}, low: {runs: {n-*: 2}}}
  steps:
    a whole node: {pods: {eight: {priority: 75, gpus: 8}}, waits: {eight: every allowed victim gone*2 of*8}}
    one device: {pods: {one: *high}, evicts: low-*, binds: one@*}
  onServer: {steps: {a whole node: {waits: {eight: every allowed victim gone*higher priority}}}}

S36 a pod of another scheduler is never a victim:
  world:
    nodes: {n1: {gpus: 1}}
    pods: {foreign: {runs: n1, scheduler: default-scheduler}}
  steps:
    asks: {pods: {high: *high}, waits: {high: "held by pods of other schedulers: 1"}}

S37 of two equal preemptors the older gets the one victim:
  world:
    nodes: {n1: {gpus: 1}}
    pods: {low: {runs: n1}}
  steps:
    ask:
      pods: {first: *high, second: {priority: 75, metadata: {creationTimestamp: "2030-01-01T00:00:01Z"}}}
      evicts: low
      binds: first@n1
      waits: {second: 0/1 nodes}

S39a a dearer victim goes while the cheaper has not had its minimum runtime:
  world:
    nodes: {n1: {gpus: 2}}
    quotas: {default-queue: {spec: {preemptMinRuntime: 60s}}}
    pods: {fresh: {runs: n1, started: 30}, dear: {runs: n1, started: 61, priority: 60}}
  steps:
    asks: {pods: {high: *high}, evicts: dear, binds: high@n1}
  # A slow machine must not use up the protection.
  onServer: {world: {quotas: {default-queue: {spec: {preemptMinRuntime: 600s}}}, pods: {dear: {started: 602}}}}

S39b after its minimum runtime the cheaper one goes:
  like: S39a
  world: {pods: {fresh: {started: 61}}}
  steps:
    asks: {pods: {high: *high}, evicts: fresh, binds: high@n1}
  onServer: null

S39c elastic surplus has no minimum runtime:
  like: S39a
  world: {nodes: {n1: {gpus: 3}}, groups: {g: {min: 1}}, pods: {fresh: {runs: {n1: 2}, group: g}}}
  steps:
    asks: {pods: {high: *high}, evicts: fresh-*, binds: high@n1}

S39d a preemptor wakes up when the minimum runtime ends:
  like: S39a
  world: {pods: {dear: {priority: 80}}}
  steps:
    too early: {pods: {high: *high}, seconds: 28, waits: {high: min-runtime of 60s}}
    in time: {seconds: 10, evicts: fresh, binds: high@n1}
  onServer: {world: {pods: {fresh: {started: 597}}}, steps: {too early: null, in time: {pods: {high: *high}}}}
