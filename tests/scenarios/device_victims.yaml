S1 the younger pod with an extended resource gives up its device:
  world:
    nodes: {n1: {gpus: 2}}
    pods: {old: {runs: n1}, young: {runs: n1, started: 100}}
  steps:
    evicted: {pods: {high: &high {priority: 75}}, seconds: 2, evicts: young, charged: {default-queue: 2}}
    gone: {binds: high@n1, devices: {high: [g1]}, charged: {default-queue: 2}}

S2 a template claim gives way to an extended resource:
  like: S1
  world: {pods: {old: {by: template}, young: {by: template}}}
  steps:
    asks: {pods: {high: *high}, evicts: young, binds: high@n1, devices: {high: [g1]}, charged: {default-queue: 2}}

S3a one pod is evicted rather than two that share a claim:
  world:
    nodes: {n1: {gpus: 2}}
    claims: {c: {requests: [&gpu {name: r, class: gpu.nvidia.com}], has: [n1/g1], users: [p1, p2]}}
    pods: {p1: &sharer {runs: n1, claims: [c], started: 100}, p2: *sharer, p3: {runs: n1}}
  steps:
    asks: {pods: {high: *high}, evicts: p3, binds: high@n1, charged: {default-queue: 2}}

S3b a shared claim is freed by evicting all its pods:
  like: S3a
  steps:
    asks: {pods: {high: &two {priority: 75, gpus: 2}}, evicts: 3 p*, binds: high@n1}

S4 one non-preemptible consumer keeps a shared claim:
  like: S3a
  world: {pods: {p2: {is: non-preemptible}}}
  steps:
    asks: {pods: {high: *two}, waits: {high: pod default/p2 keeps ResourceClaim default/c}}

S6a the card with the fewest partitions is cleared:
  world:
    nodes: {n1: {}}
    slices:
      - {pool: n1, node: n1, count: 2, counters: [[card0, {slices: 7}], [card1, {slices: 7}]]}
      - pool: n1
        node: n1
        count: 2
        devices:
          - {name: g0, is: {size: 2}, draws: {card0: {slices: 2}}}
          - {name: g1, is: {size: 2}, draws: {card0: {slices: 2}}}
          - {name: g2, is: {size: 2}, draws: {card0: {slices: 2}}}
          - {name: g3, is: {size: 6}, draws: {card1: {slices: 6}}}
          - {name: whole0, is: {size: 7}, draws: {card0: {slices: 7}}}
          - {name: whole1, is: {size: 7}, draws: {card1: {slices: 7}}}
    pods: {small: {runs: {n1: 3}, started: 100}, big: {runs: n1}}
  steps:
    asks:
      pods: &card {high: {priority: 75, wants: [{<<: *gpu, where: ['device.attributes["a"].size == 7']}]}}
      evicts: big
      binds: high@n1
      devices: {high: [whole1]}

S6b three partitions go if the other card is protected:
  like: S6a
  world: {pods: {big: {is: non-preemptible}}}
  steps:
    asks: {pods: *card, evicts: 3 small-*, binds: high@n1, devices: {high: [whole0]}}

S7a one victim completes a pair on one NUMA node:
  world:
    nodes: {n1: {}}
    slices:
      - pool: n1
        node: n1
        devices: [{name: g0, is: {numa: 0}}, {name: g1, is: {numa: 0}}, {name: g2, is: {numa: 1}}, {name: g3, is: {numa: 1}}]
    pods: {low1: {runs: n1, holds: [g1]}, low2: {runs: n1, holds: [g2]}}
  steps:
    asks:
      pods: &pair {high: {priority: 75, wants: {requests: [{<<: *gpu, count: 2}], match: [[a/numa, []]]}}}
      evicts: low?
      binds: high@n1

S7b two devices could be freed, but not on one NUMA node:
  like: S7a
  world: {pods: {fixed: {runs: n1, gpus: 2, holds: [g0, g3], is: non-preemptible}}}
  steps:
    asks: {pods: *pair, waits: {high: every allowed victim gone*a/numa}}
  onServer: {steps: {asks: {waits: {high: every allowed victim gone*not preemptible}}}}

S25a of a plugin node and a DRA node, the one with younger pods gives a victim:
  world:
    nodes: {plugin: {has: {nvidia.com/gpu: 4}}, dra: {gpus: 4}}
    pods: {a: {runs: {plugin: 4}, by: plugin}, b: {runs: {dra: 4}, started: 100}}
  steps:
    asks: {pods: {high: *high}, evicts: b-*, binds: high@dra, devices: {high: [g0]}, charged: {default-queue: 8}}

S25b on the plugin node the preemptor gets no claim:
  like: S25a
  world: {pods: {a: {started: 50}}}
  steps:
    asks: {pods: {high: *high}, evicts: a-*, binds: high@plugin, devices: {high: []}, charged: {default-queue: 8}}

S28 a hopeless claim does not hide an easy one of the same size:
  world:
    nodes: {n1: {gpus: 1}}
    quotas: {a: 0, b: 1}
    pods: {low: {runs: n1, queue: a}}
  steps:
    ask:
      pods: {first: {queue: b, wants: [{name: r, class: b}]}, second: {queue: b, wants: [*gpu]}}
      evicts: low
      reason: Reclaim
      binds: second@n1
      waits: {first: 0/1 nodes}

S35 the victim is on another node that reaches the device:
  world:
    nodes: {n1: {}, n2: {}}
    slices: [{pool: n1, node: {host: [n1, n2]}, devices: [g0]}]
    pods: {low: {runs: n1}}
  steps:
    asks: {pods: {high: {priority: 75, selector: {host: n2}}}, evicts: low, binds: high@n2}

S40 a tainted device loses its pod and is promised to nobody:
  world:
    nodes: {n1: {gpus: 1}}
    pods: {low: {runs: n1, by: template, grace: 30}}
  steps:
    tainted:
      removes: [ResourceSlice/n1]
      adds: {slices: [{pool: n1, node: n1, generation: 2, devices: [{name: g0, taints: ["broken:NoExecute"]}]}]}
      pods: {high: *high}
      evicts: low
      reason: DeviceTaint
      waits: {high: taint}
      charged: {default-queue: 1}
    gone: {waits: {high: taint}, charged: {default-queue: 0}}

S43a a quota that needs DRA evicts all borrowers of the device plugin, on the node with the fewest:
  world:
    nodes: {n1: &twice {gpus: 4, has: {nvidia.com/gpu: 4}}, n2: *twice}
    quotas: {a: 0, b: 4}
    pods: {many: {runs: {n1: 3}, by: plugin, queue: a, started: 10}, few: {runs: {n2: 2}, by: plugin, queue: a, started: 10}}
  steps:
    asks:
      pods: {own: {queue: b, by: template}}
      evicts: 2 few-*
      reason: Reclaim
      binds: own@n2
      charged: {a: 3, b: 1}

S43b a pod of the device plugin evicts all pods with claims, but none without GPUs:
  world:
    nodes: {n1: *twice}
    pods: {low: {runs: {n1: 2}, by: template}, plain: {runs: n1, gpus: 0}}
  steps:
    asks: {pods: {high: *high}, evicts: 2 low-*, binds: high@n1, devices: {high: []}}

S43c nobody is evicted if one pod of the other way has to stay:
  world:
    nodes: {n1: *twice}
    pods: {low: {runs: {n1: 2}, by: plugin}, kept: {runs: n1, by: plugin, priority: 100}}
  steps:
    asks: {pods: {high: {priority: 75, by: template}}, waits: {high: both announce nvidia.com/gpu}}

S43d a gang opens only as many nodes as it needs:
  world:
    nodes: {n1: *twice, n2: *twice, n3: *twice}
    groups: {g: {min: 6}}
    pods: {a: {runs: {n1: 1, n3: 1}, by: plugin, started: 10}, b: {runs: {n2: 3}, by: plugin, started: 10}}
  steps:
    asks: {pods: {g: {count: 6, group: g, priority: 75, by: template}}, evicts: 2 a-*, binds: 6 g-*}
