S8 a node with both a plugin and slices counts once:
  world:
    nodes: {plugin: {has: {nvidia.com/gpu: 4}}, dra: {gpus: 4}, both: {gpus: 4, has: {nvidia.com/gpu: 4}}}
    quotas: {a: 0, b: 0}
    pods: {a: {queue: a, gpus: 2, by: plugin, runs: {plugin: 2, both: 1}}, b: {queue: b, gpus: 4, runs: dra}}
  steps:
    ask for more than there is: {pods: {more-a: {queue: a, gpus: 4}, more-b: {queue: b, gpus: 4}}, shares: {a: 6, b: 6}}

S9 explicit name, implicit name and claim count towards one limit:
  world:
    nodes: {n1: {gpus: 4}}
    quotas: {default-queue: {limit: 2}}
  steps:
    by names: {pods: {named: {}, implicit: {by: implicit}}, binds: "named@n1, implicit@n1"}
    by claim: {pods: {third: {by: template}}, waits: {third: limit}, charged: {default-queue: 2}}

S10a the first alternative within the limit is chosen:
  like: S9
  world: {quotas: {default-queue: {limit: 1}}}
  steps:
    asks:
      pods: &either
        p: {wants: [{name: r, first: [{name: two, class: gpu.nvidia.com, count: 2}, {name: one, class: gpu.nvidia.com}]}]}
      binds: p@n1
      devices: {p: [g0]}
      charged: {default-queue: 1}

S10b the refusal lists both alternatives:
  like: S9
  world: {quotas: {default-queue: {limit: 0}}}
  steps:
    asks: {pods: *either, waits: {p: two*one}}

S11 all devices of a node are tested against the limit node by node:
  like: S9
  world: {nodes: {n1: {gpus: 3}}}
  steps:
    too many: {pods: {p: {wants: [{name: r, class: gpu.nvidia.com, count: all}]}}, waits: {p: limit}}
    a smaller node: {adds: {nodes: {n2: {gpus: 2}}}, binds: p@n2, charged: {default-queue: 2}}

S12 a shared claim is charged once, to one queue:
  world:
    nodes: {n1: {gpus: 4}}
    quotas: {top: 4, a: {quota: 2, spec: {parentQueue: top}}, b: {quota: 2, spec: {parentQueue: top}}}
    claims: {c: [{name: r, class: gpu.nvidia.com, count: 2}]}
  steps:
    one: {pods: {p1: &user {queue: a, claims: [c]}}, binds: p1@n1, charged: &two {a: 2, b: 0, top: 2}}
    two: {pods: {p2: *user}, binds: p2@n1, charged: *two}
    three: {pods: {p3: *user}, binds: p3@n1, charged: *two}
    four: {pods: {p4: *user}, binds: p4@n1, charged: *two}
    another queue: {pods: {other: {queue: b, claims: [c]}}, waits: {other: queue a}}
    one is left: {removes: [Pod/other, "Pod/p[123]"], charged: *two}
    none is left: {removes: [Pod/p4], charged: {a: 0, top: 0}}

S38a the surplus of a gang waits at the limit:
  world:
    nodes: {n1: {gpus: 4}}
    quotas: {default-queue: {limit: 3}}
    groups: {g: {min: 3}}
  steps:
    asks: {pods: {g: {count: 4, group: g}}, binds: 3 g-*, waits: {g-*: limit}, charged: {default-queue: 3}}

S38b a minimum over the limit binds nothing:
  like: S38a
  world: {groups: {g: {min: 4}}}
  steps:
    asks: {pods: {g: {count: 4, group: g}}, waits: {g-*: limit}, charged: {default-queue: 0}}
