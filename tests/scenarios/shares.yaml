S13 what rounding leaves stays in the higher band:
  world:
    quotas: {a: {spec: {priority: 200}}, b: {spec: {priority: 200}}, c: 0}
  steps:
    all ask:
      pods: {a: {queue: a, count: 10}, b: {queue: b, count: 10}, c: {queue: c, count: 10}}
      waits: {c-09: node}
    three GPUs come: {adds: {nodes: {n1: {gpus: 3}}}, binds: "2 a-*, b-*", shares: {a: 2, b: 1, c: 0}}

S14 no share is above what was asked:
  world:
    nodes: {n1: {}}
    slices: [{pool: n1, node: n1, devices: [{name: g0, shared: true, has: {memory: 80}}]}]
    quotas:
      a: &parts {spec: {deviceResources: [{name: card, deviceClasses: [a], capacity: memory}]}}
      b: *parts
      c: *parts
  steps:
    two ask for half:
      pods: {a: {queue: a, wants: &half [{name: r, takes: {memory: 40}}]}, b: {queue: b, wants: *half}}
      binds: a@n1, b@n1
    the third, too:
      pods: {c: {queue: c, wants: *half}}
      waits: {c: fair share}
      shares: {a/card: 500m, b/card: 500m, c/card: 0}

S15 a job that is too large does not block reclaim, and the victim does not strike back:
  world:
    nodes: {n1: {gpus: 4}}
    quotas: {a: 2, b: 2}
    pods: {a1: {queue: a, runs: n1, gpus: 2}, a2: {queue: a, runs: n1, started: 100, moves: true}, b1: {queue: b, runs: n1}}
  steps:
    ask:
      pods: {b2: {queue: b, gpus: 3}, b3: {queue: b}, a3: {queue: a}}
      evicts: a2
      reason: Reclaim
      binds: b3@n1
      waits: {a2: fair share, a3: fair share, b2: fair share}

S32 a best-effort queue keeps its share:
  world:
    nodes: {n1: {gpus: 6}}
    quotas: {a: 3, b: 3, spare: 0}
    pods: {a: {queue: a, runs: {n1: 5}}, spare: {queue: spare, runs: n1, moves: true}}
  steps:
    asks: {pods: {more: {queue: a}}, waits: {more: fair share}, shares: {a: 5, spare: 1}}

S33a a gang of four reclaims half:
  world:
    nodes: {n1: {gpus: 8}}
    quotas: {a: 0, b: 0}
    groups: {g: {min: 4, queue: b}}
    pods: {a: {queue: a, runs: {n1: 4}, gpus: 2, moves: true}}
  steps:
    asks: {pods: {g: {count: 4, group: g}}, evicts: 2 a-*, reason: Reclaim, binds: 4 g-*, charged: {a: 4, b: 4}}

S33b a gang of three takes two victims, and nothing flaps:
  like: S33a
  world: {groups: {g: {min: 3}}}
  steps:
    asks: {pods: {g: {count: 3, group: g}}, evicts: 2 a-*, reason: Reclaim, binds: 3 g-*, charged: {a: 4, b: 3}}

S33c a gang of five is above its share:
  like: S33a
  world: {groups: {g: {min: 5}}}
  steps:
    asks: {pods: {g: {count: 5, group: g}}, waits: {g-*: fair share}, charged: {a: 8, b: 0}}

# Queue a has a right to n2 only while its own pod is thought away, and that pod is not in the way.
# The brute force for victims checks the same of every final set in random worlds.
S34 a victim that would be put back justifies no other:
  world:
    nodes: {n1: {gpus: 1}, n2: {gpus: 2}, n3: {gpus: 1}}
    quotas: {a: 2, b: 2}
    pods: {own: {queue: a, runs: n1}, b: {queue: b, runs: n2, gpus: 2}, small: {queue: b, runs: n3}}
  steps:
    asks: {pods: {high: {queue: a, priority: 75, gpus: 2}}, waits: {high: fair share}}
    without its own pod: {removes: [Pod/own, Node/n1], evicts: b, reason: Reclaim, binds: high@n2}

S32d an empty cordoned node is not shared:
  world:
    nodes: {n1: {gpus: 4}, n2: {gpus: 4, closed: true}}
    quotas: {a: 0, b: 0}
    pods: {a: {queue: a, runs: {n1: 4}, moves: true}}
  steps:
    asks:
      pods: {b: {queue: b, count: 4}}
      evicts: 2 a-*
      reason: Reclaim
      binds: 2 b-*
      shares: {a: 2, b: 2}
      waits: {b-03: fair share}

S41 a deleted parent keeps its limit and takes replacements after a restart:
  world:
    nodes: {n1: {gpus: 4}}
    quotas: {lab: {quota: 2, limit: 2}, a: {quota: 1, parent: lab}}
    pods: {old: {queue: a, runs: n1}}
  steps:
    runs: {charged: {a: 1}}
    deleted: {removes: [Queue/lab]}
    borrows: {pods: {second: {queue: a}}, binds: second@n1, charged: {a: 2}}
    restarted: {restarts: true, pods: {third: {queue: a}}, waits: {third: lab would exceed}}
    one ends: {finishes: {old: Failed}, binds: third@n1}
    applied again: {adds: {quotas: {lab: {quota: 2, limit: 2}}}, charged: {lab: 2}}

S42 each team gets its quota of a model, and no more than its limit:
  world:
    nodes: {n1: {gpus: 2, labels: {model: big}}, n2: {gpus: 1, labels: {model: small}}}
    quotas:
      a: {spec: {deviceResources: [{name: big, nodeSelector: {model: big}, quota: 1, limit: 1}]}}
      b: {spec: {deviceResources: [{name: big, quota: 1}]}}
    pods: {b1: {queue: b, runs: n1}, b2: {queue: b, runs: n1, started: 100}}
  steps:
    free room comes first: {pods: {a1: {queue: a}}, binds: a1@n2, charged: {a: 1, b/big: 2}}
    the quota is reclaimed: {pods: {a2: {queue: a}}, evicts: b2, reason: Reclaim, binds: a2@n1, charged: {a: 2, a/big: 1}}
    a GPU comes free: {removes: [Pod/b1], restarts: true}
    the limit holds: {pods: {a3: {queue: a}}, waits: {a3: big limit}}
