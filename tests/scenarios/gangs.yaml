S16 a full rack is cleared for a gang:
  world:
    topologies: {default: {levels: [rack]}}
    nodes: {r1: {count: 2, gpus: 4, labels: {rack: r1}}, r2: {count: 2, gpus: 4, labels: {rack: r2}}}
    groups: {g: {min: 8, required: rack}}
    pods: {one: {runs: {r1-*: 4}}, two: {runs: {r2-*: 4}, is: non-preemptible}}
  steps:
    asks: {pods: {g: {count: 8, group: g, priority: 75}}, evicts: 8 one-*, binds: 8 g-*@r1-*}

S17 four single pods are cheaper than a gang of eight:
  like: S16
  world:
    groups: {g: {min: 4}, one: {min: 8}}
    pods: {one: {group: one, started: 100}, two: {is: preemptible}}
  steps:
    asks: {pods: {g: {count: 4, group: g, priority: 75}}, evicts: 4 two-*, binds: 4 g-*@r2-*}

S18 half of a gang takes free room, and half evicts:
  world:
    nodes: {n1: {gpus: 2}, n2: {gpus: 2}}
    groups: {g: {min: 2}}
    pods: {low: {runs: {n2: 2}}}
  steps:
    asks: {pods: {g: {count: 2, gpus: 2, group: g, priority: 75}}, evicts: 2 low-*, binds: "g-*@n1, g-*@n2"}

S19a elastic gangs lose their surplus first:
  world:
    nodes: {n1: {gpus: 4}}
    groups: {a: {min: 1}, b: {min: 1}}
    pods: {a: {runs: {n1: 2}, group: a}, b: {runs: {n1: 2}, group: b, started: 100}}
  steps:
    asks: {pods: {high: {priority: 75, gpus: 2}}, evicts: "a-*, b-*", binds: high@n1}

S19b then the younger gang goes whole:
  like: S19a
  steps:
    asks: {pods: {high: {priority: 75, gpus: 3}}, evicts: "a-*, 2 b-*", binds: high@n1}

S20 only the broken subgroup of a satisfied tree is evicted:
  world:
    nodes: {n1: {gpus: 6}}
    groups: {g: {minGroups: 2, subgroups: {a: {min: 2}, b: {min: 2}, c: {min: 2}}}}
    pods: {a: {runs: {n1: 2}, group: g/a}, b: {runs: {n1: 2}, group: g/b}, c: {runs: {n1: 2}, group: g/c}}
  steps:
    loses a pod: {removes: [Pod/c-n1-0], seconds: 70, evicts: c-n1-1, reason: Stale, charged: {default-queue: 4}}
  onServer: &short {world: {groups: {g: {spec: {stalenessGracePeriod: 3s}}}}}

S21a a gang whose pods succeed one by one is not stale:
  world:
    nodes: {n1: {gpus: 3}}
    groups: {g: {min: 3}}
    pods: {g: {runs: {n1: 3}, group: g}}
  steps:
    first: {finishes: {g-n1-0: Succeeded}, seconds: 70, lasts: 5, charged: {default-queue: 2}}
    second: {finishes: {g-n1-1: Succeeded}, seconds: 70, charged: {default-queue: 1}}
    third: {finishes: {g-n1-2: Succeeded}, charged: {default-queue: 0}}
  onServer: *short

S21b a gang with a failed pod is evicted after the grace period:
  like: S21a
  steps:
    fails: {finishes: {g-n1-0: Failed}, seconds: 61, evicts: "2 g-n1-[12]", reason: Stale}

S21c a gang that is whole again within the grace period stays:
  like: S21a
  steps:
    fails: {finishes: {g-n1-0: Failed}, seconds: 58}
    is replaced: {pods: {new: {group: g}}, seconds: 70, binds: new@n1}
  onServer: null

S22 the first member leaves the fast device to the second:
  world:
    nodes: {n1: {}, n2: {}}
    slices:
      - {pool: n1, node: n1, devices: [{name: g0, is: {fast: true}}]}
      - {pool: n2, node: n2, devices: [{name: g0, is: {fast: false}}]}
    groups: {g: {min: 2}}
  steps:
    asks:
      pods:
        p1: {group: g, wants: [&gpu {name: r, class: gpu.nvidia.com}]}
        p2: {group: g, wants: [{<<: *gpu, where: ['device.attributes["a"].fast']}]}
      binds: p1@n2, p2@n1

S23a gangs that share a claim share one allocation:
  world:
    nodes: {n1: {gpus: 2, cpu: 4}, n2: {}}
    claims: {c: [*gpu]}
    groups: {g: {min: 3}, h: {min: 2}}
  steps:
    first: {pods: &three {g: {count: 3, group: g, cpu: 1, claims: [c]}}, binds: 3 g-*@n1, charged: {default-queue: 1}}
    second: {pods: {h: {count: 2, group: h, claims: [c]}}, binds: 2 h-*@n1, charged: {default-queue: 1}}

S23b the node of the claim has no room for the whole gang:
  like: S23a
  world: {nodes: {n1: {cpu: 2}}}
  steps:
    asks: {pods: *three, waits: {g-*: does not fit}, charged: {default-queue: 0}}

S23c the claim of a group is allocated once, and a second group joins it:
  world:
    nodes: {n1: {gpus: 2, cpu: 3}, n2: {}}
    claims: {c: [*gpu]}
    native:
      g: &claiming {schedulingPolicy: {gang: {minCount: 3}}, resourceClaims: [{name: c, resourceClaimName: c}]}
      h: *claiming
  steps:
    first: {pods: &members {g: {count: 3, in: g, cpu: 1, claims: [c]}}, binds: 3 g-*@n1, charged: {default-queue: 1}}
    the second waits: {pods: {h: {count: 3, in: h, cpu: 1, claims: [c]}}, waits: {h-*: does not fit}, charged: {default-queue: 1}}
    and joins: {removes: [Pod/g-*], binds: 3 h-*@n1, charged: {default-queue: 1}}

S23d the node of the group's claim has cpu for two of three:
  like: S23c
  world: {nodes: {n1: {cpu: 2}}}
  steps:
    asks: {pods: *members, waits: {g-*: does not fit}, charged: {default-queue: 0}}

S27 an impossible gang gets a proof, and the jobs behind it get victims:
  world:
    nodes: {clear: {count: 9, gpus: 8}, held: {count: 3, gpus: 8}}
    groups: {g: {min: 10}}
    pods: {low: {runs: {clear-*: 8, held-*: 7}}, fixed: {runs: {held-*: 1}, is: non-preemptible}}
  steps:
    ask:
      pods: {g: {count: 10, gpus: 8, group: g, priority: 80}, job: {count: 20, priority: 75}}
      seconds: 1
      evicts: 20 low-*
      waits: {g-*: every allowed victim gone*9 of*10}
    victims are gone: {binds: 20 job-*}
  full: {world: {nodes: {held: {count: 491}}}}
  onServer:
    world: {nodes: {clear: {count: 1}, held: {count: 1}}, groups: {g: {min: 2}}}
    steps:
      ask: {pods: {g: {count: 2}, job: {count: 3}}, evicts: 3 low-*, waits: {g-*: every allowed victim gone*not preemptible}}
      victims are gone: {binds: 3 job-*}

S29 nobody is evicted while a node is on its way:
  world:
    nodes: {n1: {gpus: 2}}
    pools: {default: {}}
    types: {two: {devices: {a: 2}}}
    groups: {g: {min: 2}}
    pods: {low: {runs: {n1: 2}}}
  steps:
    asks: {pods: {g: {count: 2, group: g, priority: 75}}, waits: {g-*: waits for NodeClaim}}
    the launch fails: {removes: [InstanceType/two, NodeClaim/*], seconds: 60, evicts: 2 low-*, binds: 2 g-*@n1}
