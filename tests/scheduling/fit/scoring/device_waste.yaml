# Worlds in the shorthand of gpu_worlds, merged into `base`. The loop learns from the pods of a world; then each of
# `pods` comes alone. `waste` is in tenths of a device, by node, and names all nodes that take the pod.
anchors:
- &t4 'device.attributes["a"].model == "t4"'
- &models
  - {name: a, pool: a, node: a, devices: [{name: g0, is: {model: t4}}, {name: g1, is: {model: t4}}]}
  - {name: b, pool: b, node: b, devices: [{name: g0, is: {model: l4}}, {name: g1, is: {model: l4}}]}
  - {name: full, pool: full, node: full, devices: [{name: g0, is: {model: t4}}, {name: g1, is: {model: l4}},
      {name: g2, is: {model: l4}}, {name: g3, is: {model: l4}}]}
- &parts
  - {name: whole, draws: {card: {memory: 80Gi, cores: 8}}, is: {size: whole}}
  - {name: half0, draws: {card: {memory: 40Gi, cores: 2}}, is: {size: half}}
  - {name: half1, draws: {card: {memory: 40Gi, cores: 2}}, is: {size: half}}
base:
  nodes: {full: {gpus: 4, cpu: 32, memory: 64Gi, closed: true}}
  pods: {usual: {gpus: 1, cpu: 8, memory: 16Gi, runs: {full: 4}}}
cases:
- name: a pod without devices leaves the cpus beside free devices
  world: {nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 2, cpu: 24}}}
  pods:
  - {cpu: 8, waste: {a: 10, b: 0}, chooses: b}
  - {cpu: 16, waste: {a: 20, b: 10}, chooses: b}
  - {cpu: 100m, waste: {a: 0, b: 0}, chooses: a}
- name: and the memory
  world: {nodes: {a: {gpus: 2, cpu: 64, memory: 32Gi}, b: {gpus: 2, cpu: 64, memory: 48Gi}}}
  pods: [{memory: 8Gi, waste: {a: 5, b: 0}, chooses: b}]
- name: nodes with the same cpus left do not share a score if other devices are free
  world:
    nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 2, cpu: 16}}
    pods: {other: {runs: a, cpu: 8, memory: 16Gi}, one: {runs: b, gpus: 1, cpu: 8, memory: 16Gi}}
    claims: {held: {has: [b/g1]}}
  pods: [{cpu: 8, waste: {a: 10, b: 0}, chooses: b}]
- name: a greedy pod goes where cpus are spare, a frugal one where they are short, a usual one where least is left
  world: {nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 3, cpu: 40, memory: 64Gi}, c: {gpus: 4, cpu: 16, memory: 64Gi}}}
  pods:
  - {gpus: 1, cpu: 16, waste: {a: 10, b: 0, c: 10}, chooses: b}
  - {gpus: 1, cpu: 2, waste: {a: 0, b: 0, c: -7}, chooses: c}
  - {gpus: 1, cpu: 8, waste: {a: 0, b: 0, c: 0}, chooses: a}
  - {wants: [{name: r, count: all}], cpu: 8, waste: {a: 0, b: 0, c: -20}, chooses: c}
  - {gpus: 1, by: name, cpu: 2, waste: {a: 0, b: 0, c: -7}, chooses: c}
- name: once free devices are scattered, an unused node is spared for the large pods
  # Pods with four devices are half of the demand, and two of the six free devices are on used nodes.
  world:
    nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 4, cpu: 64, memory: 64Gi}}
    pods:
      one: {runs: a, gpus: 1, cpu: 8, memory: 16Gi}
      usual: {runs: {full: 3}}
      large: {gpus: 4, cpu: 32, memory: 64Gi, selector: {zone: none}}
  pods: [{cpu: 8, waste: {a: 10, b: 0}, chooses: b}, {gpus: 1, cpu: 8, waste: {a: 0, b: 15}, chooses: a}]
- name: not while unused nodes abound
  world:
    nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 4, cpu: 64, memory: 64Gi}, c: {gpus: 32, cpu: 256, memory: 512Gi, closed: true}}
    pods:
      one: {runs: a, gpus: 1, cpu: 8, memory: 16Gi}
      usual: {runs: {full: 3}}
      large: {gpus: 4, cpu: 32, memory: 64Gi, selector: {zone: none}}
  pods: [{gpus: 1, cpu: 8, waste: {a: 0, b: 0}, chooses: a}]
- name: the pod's own preference counts more
  world: {nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 2, cpu: 24}}}
  pods: [{cpu: 8, prefers: [{host: a}], waste: {a: 10, b: 0}, chooses: a}]
- name: the tier can be switched off
  profile: pack,DeviceWaste=0
  world: {nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 2, cpu: 24}}}
  pods: [{cpu: 8, waste: {a: 0, b: 0}, chooses: a}]
- name: waiting pods teach it too
  world:
    nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 2, cpu: 24}}
    pods: {usual: {runs: null, count: 4, selector: {zone: none}}}
  pods: [{cpu: 8, waste: {a: 10, b: 0}, chooses: b}]
- name: pods that are too large for every node, and finished ones, teach it nothing
  world:
    nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 2, cpu: 24}}
    pods: {huge: {gpus: 1, cpu: 1000, count: 3}, done: {gpus: 1, cpu: 1, count: 9, phase: Succeeded}}
  pods: [{cpu: 8, waste: {a: 10, b: 0}, chooses: b}]
- name: pods that share a claim share its device
  world:
    nodes: {a: {gpus: 2, cpu: 16}, b: {gpus: 2, cpu: 24}}
    claims: {common: {has: [full/g0]}}
    pods: {usual: {gpus: null, claims: [common], cpu: 2, memory: 0}}
  pods: [{cpu: 8, waste: {a: 10, b: 0}, chooses: b}]
- name: devices of a device plugin count
  world:
    nodes:
      full: {gpus: null, has: {example.com/fpga: 4}}
      a: {cpu: 16, has: {example.com/fpga: 2}}
      b: {cpu: 24, has: {example.com/fpga: 2}}
    pods: {usual: {gpus: null, asks: {example.com/fpga: 1}}}
  pods:
  - {cpu: 8, waste: {a: 10, b: 0}, chooses: b}
  - {cpu: 12, asks: {example.com/fpga: 1}, waste: {a: 5, b: 0}, chooses: b}
- name: each driver has its own need, and one that no pod asks for has none
  world:
    nodes: {a: {cpu: 8}, b: {cpu: 8}, c: {cpu: 8}}
    slices:
    - {pool: a, node: a, devices: [d0]}
    - {pool: b, node: b, driver: b, devices: [d0, d1, d2, d3]}
    - {pool: c, node: c, driver: c, devices: [d0]}
    pods: {other: {wants: [{name: r, class: b}], cpu: 2, memory: 0, selector: {zone: none}}}
  pods: [{cpu: 4, waste: {a: 5, b: 20, c: 0}, chooses: c}]
- name: devices that the nodes could never serve are not stranded
  world:
    nodes: {a: {cpu: 8}}
    slices: [{pool: a, node: a, driver: b, devices: [d0, d1, d2, d3, d4]}]
    pods: {other: {wants: [{name: r, class: b}], cpu: 8, selector: {zone: none}}}
  pods: [{cpu: 4, waste: {a: 0}, chooses: a}]
- name: tainted devices, those of an incomplete pool and those of all nodes are not kept usable
  world:
    nodes: {a: {gpus: 1}, b: {}, c: {}}
    slices:
    - {pool: b, node: b, devices: [{name: d0, taints: ["broken:NoSchedule"]}]}
    - {pool: c, node: c, count: 2, devices: [d0]}
    - {pool: network, node: all, devices: [d0]}
  pods: [{cpu: 8, waste: {a: 10, b: 0, c: 0}, chooses: b}]
- name: a share counts by the capacity of which it takes most
  world:
    nodes: {a: {}, b: {}, c: {}}
    slices:
    - {pool: a, node: a, devices: [{name: d, shared: true, has: {memory: 40Gi, cores: 10}}]}
    - {pool: b, node: b, devices: [{name: d, shared: true, has: {memory: 80Gi, cores: 10}}]}
    - {pool: c, node: c, devices: [{name: d, shared: true}]}
    claims: {held: {has: [{device: b/d, takes: {memory: 40Gi, cores: 0}}]}}
  pods:
  - {cpu: 8, waste: {a: 10, b: 5, c: 0}, chooses: c}
  - {cpu: 8, wants: [{name: r, takes: {memory: 16Gi, cores: 1}}], waste: {a: 6, b: 3}, chooses: b}
- name: partitions count by their counters, not by their number
  world:
    nodes: {a: {}, b: {}}
    slices:
    - {pool: a, node: a, count: 2, counters: [[card, {memory: 80Gi, cores: 8}]]}
    - {pool: a, node: a, count: 2, devices: *parts}
    - {pool: b, node: b, count: 2, counters: [[card, {memory: 80Gi, cores: 8}]]}
    - {pool: b, node: b, count: 2, devices: *parts}
    claims: {held: {has: [b/half0]}}
  pods:
  - {cpu: 8, waste: {a: 10, b: 5}, chooses: b}
  - {cpu: 8, wants: [{name: r, where: ['device.attributes["a"].size == "half"']}], waste: {a: 5, b: 0}, chooses: b}
- name: a pod that runs on any model leaves the one that others select
  # Three of four pods select three of eight devices: the pressure is 2.
  world:
    nodes: {full: {gpus: null}, a: {cpu: 32}, b: {cpu: 64}}
    slices: *models
    pods:
      usual: {runs: null, selector: {zone: none}}
      picky: {wants: [{name: r, where: [*t4]}], cpu: 8, memory: 16Gi, count: 3, selector: {zone: none}}
  pods:
  - {gpus: 1, waste: {a: 8, b: 0}, chooses: b}
  - {wants: [{name: r, where: [*t4]}], waste: {a: 8}, chooses: a}
  - {wants: [{name: r, first: [{name: t4, where: [*t4]}, {name: any}]}], waste: {a: 8, b: 0}, chooses: a}
  - {waste: {a: 0, b: 0}, chooses: a}
- name: a costly selector is not put to the devices of all nodes
  world:
    nodes: {full: {gpus: null}, a: {cpu: 32}, b: {cpu: 64}}
    slices: *models
    pods:
      usual: {runs: null, count: 3, selector: {zone: none}}
      picky:
        selector: {zone: none}
        wants: [{name: r, where: [*t4, 'cel.bind(l, [0,1,2,3,4,5,6,7,8,9], l.all(x, l.all(y, l.all(z, x+y+z >= 0))))']}]
  pods: [{gpus: 1, waste: {a: 0, b: 0}, chooses: a}]
