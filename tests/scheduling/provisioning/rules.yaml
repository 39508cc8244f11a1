# What of NodePools, InstanceTypes, pods and DaemonSets decides about a node to come.
- name: an empty cluster without pools says so
  pools: {}
  types: {plain: {}}
  pods: {p: {}}
  refuses: {p: there is no NodePool that could make one}
- name: a pool whose node class has no types says so
  types: {plain: {class: other}}
  pods: {p: {}}
  refuses: {p: "NodePool default: it has no instance types"}
- name: what several pools say is told once
  pools: {a: {}, b: {weight: 1}, c: {taints: ["x:NoSchedule"]}}
  types: {plain: {cpu: 4}}
  pods: {p: {cpu: 8}}
  refuses: {p: "no new node: NodePools b, a: Insufficient cpu, needs 8 (4 free at most); NodePool c: untolerated taint x"}
- name: of many pools the first are named
  pools: {a: {}, b: {}, c: {}, d: {}, e: {}, f: {}}
  types: {plain: {cpu: 4}}
  pods: {p: {cpu: 8}}
  refuses: {p: "NodePools a, b, c, d and 2 more: Insufficient cpu"}
- name: the most that a node would have is told, of types that are in question
  types: {small: {cpu: 4}, large: {cpu: 32}, arm: {cpu: 64, needs: {arch: arm64}}}
  pods: {p: {cpu: 48, selector: {arch: amd64}}}
  refuses: {p: "Insufficient cpu, needs 48 (32 free at most)"}
- name: the heavier pool goes first and equal ones go by name
  pools: {b: {weight: 1}, a: {weight: 1}, c: {weight: 2, taints: ["x:NoSchedule"]}}
  types: {plain: {}}
  pods: {p: {}, q: {tolerates: ["x:NoSchedule"], priority: 1, cpu: 8}}
  makes: [{pods: [q], pool: c, taints: ["x:NoSchedule"]}, {pods: [p], pool: a}]
- name: a pool of fixed size makes nothing
  pools: {static: {replicas: 3}}
  types: {plain: {}}
  pods: {p: {}}
  refuses: {p: "NodePool static: it has a fixed number of nodes and makes none for pods"}
- name: a pool that is being deleted makes nothing
  pools: {going: {deleting: true, weight: 9}, other: {}}
  types: {plain: {}}
  pods: {p: {}}
  makes: [{pods: [p], pool: other}]
- name: a pool that was found invalid makes nothing
  pools: {wrong: {invalid: true, weight: 9}, other: {}}
  types: {plain: {}}
  pods: {p: {}}
  makes: [{pods: [p], pool: other}]
- name: a pool that becomes valid makes nodes
  pools: {wrong: {invalid: true}}
  types: {plain: {}}
  pods: {p: {}}
  refuses: {p: "NodePool wrong: it is not valid"}
  then:
  - pools: {wrong: {}}
    makes: [{pods: [p]}]
- name: types without an offering that can be had are left out
  types: {gone: {offers: [{zone: z1, available: false}]}, there: {price: 5}}
  pods: {p: {}}
  makes: [{pods: [p], types: [there]}]
- name: where nothing is offered no NodeClaim is made
  types: {gone: {offers: [{zone: z1, available: false}]}}
  pods: {p: {}}
  refuses: {p: none of its instance types is available}
- name: a zone in which the type is not to be had makes no NodeClaim
  types: {plain: {offers: [{zone: z1}, {zone: z2, available: false}]}}
  pods: {p: {selector: {zone: z2}}}
  refuses: {p: no new node}
- name: zone and capacity type have to be offered together
  types: {plain: {offers: [{zone: z1, kind: spot}, {zone: z2, kind: on-demand}]}}
  pods: {p: {selector: {zone: z1, capacity: on-demand}}, q: {selector: {zone: z1, capacity: spot}}}
  makes: [{pods: [q], needs: {zone: [z1], capacity: [spot]}}]
  refuses: {p: no new node}
- name: types are listed by the price under what is required
  types:
    x: {offers: [{zone: z1, price: 1}, {zone: z2, price: 9}]}
    y: {offers: [{zone: z1, price: 5}, {zone: z2, price: 2}]}
  pods: {p: {selector: {zone: z2}}}
  makes: [{pods: [p], types: [y, x]}]
- name: two types with one label for one node class are one
  types:
    first: {cpu: 4, needs: {type: big}}
    second: {cpu: 64, needs: {type: big}}
  pods: {p: {cpu: 2}, q: {cpu: 32}}
  makes: [{pods: [p], types: [big]}]
  refuses: {q: Insufficient cpu}
- name: types with one label are two where node classes keep them apart
  pools: {a: {class: a}, b: {class: b}}
  types:
    first: {class: a, cpu: 4, needs: {type: big}, devices: {a: 1}}
    second: {class: b, cpu: 64, needs: {type: big}, devices: {a: 2}}
  pods: {p: {cpu: 2, wants: [r]}, q: {cpu: 32, wants: [{name: r, count: 2}]}}
  makes: [{pods: [p], pool: a}, {pods: [q], pool: b}]
- name: a type is told by its label and not by the name of its object
  types: {p5-48xlarge: {devices: {a: 1}, needs: {type: p5.48XLarge}}}
  pods: {p: {wants: [r]}, q: {wants: [r], selector: {type: p5.48XLarge}}}
  makes: [{pods: [p], types: [p5.48XLarge]}, {pods: [q]}]
- name: numbers are compared as requirements of pools say
  pools: {default: {needs: {example.com/gen: {operator: Gt, values: ["3"]}}}}
  types: {old: {needs: {example.com/gen: "3"}}, new: {needs: {example.com/gen: "10"}}}
  pods: {p: {}}
  makes: [{pods: [p], types: [new]}]
- name: bounds that include their number
  pools: {default: {needs: {example.com/gen: {operator: Gte, values: ["3"]}}}}
  types: {x2: {needs: {example.com/gen: "2"}}, x3: {needs: {example.com/gen: "3"}}, x4: {needs: {example.com/gen: "4"}}}
  pods: {p: {needs: {example.com/gen: {operator: Lt, values: ["4"]}}}}
  makes: [{pods: [p], types: [x3]}]
- name: an upper bound that includes its number
  pools: {default: {needs: {example.com/gen: {operator: Lte, values: ["3"]}}}}
  types: {x3: {needs: {example.com/gen: "3"}}, x4: {needs: {example.com/gen: "4"}}}
  pods: {p: {}}
  makes: [{pods: [p], types: [x3]}]
- name: a label that is not there is excluded by nothing
  pools: {default: {needs: {example.com/gen: {operator: NotIn, values: ["3"]}}}}
  types: {x3: {needs: {example.com/gen: "3"}}, none: {}}
  pods: {p: {}}
  makes: [{pods: [p], types: [none]}]
- name: a label that pods ask for has to come from somewhere
  types: {plain: {}}
  pods: {p: {selector: {team: red}}}
  refuses: {p: team}
- name: a label that only types speak of keeps none of them from a pool
  types: {x3: {needs: {example.com/gen: "3"}}, none: {}}
  pods: {p: {}}
  makes: [{pods: [p], types: [none, x3]}]
- name: pods choose by a label that only types speak of
  types: {x3: {needs: {example.com/gen: "3"}}, x4: {needs: {example.com/gen: "4"}}, none: {}}
  pods: {p: {selector: {example.com/gen: "4"}}, q: {needs: {example.com/gen: {operator: DoesNotExist}}}}
  makes: [{pods: [p], types: [x4], needs: {example.com/gen: ["4"]}}, {pods: [q], types: [none]}]
- name: labels of the pool are there
  pools: {default: {labels: {team: red}}}
  types: {plain: {}}
  pods: {p: {selector: {team: red}}, q: {selector: {team: blue}}}
  makes: [{pods: [p], needs: {team: [red]}}]
  refuses: {q: team}
- name: minValues keeps so many types possible
  pools: {default: {needs: {type: {operator: Exists, minValues: 2}}}}
  types: {small: {cpu: 4}, medium: {cpu: 8}, large: {cpu: 16}}
  pods: {p: {cpu: 6}, q: {cpu: 6, priority: -1}}
  makes: [{pods: [p], types: [large, medium], minValues: {type: 2}}, {pods: [q]}]
- name: minValues that cannot be met makes no NodeClaim
  pools: {default: {needs: {example.com/family: {operator: Exists, minValues: 2}}}}
  types: {x1: {cpu: 8, needs: {example.com/family: x}}, x2: {cpu: 16, needs: {example.com/family: x}}, y: {cpu: 2, needs: {example.com/family: y}}}
  pods: {p: {cpu: 4}}
  refuses: {p: minValues}
- name: minValues of a label with values enough
  pools: {default: {needs: {example.com/family: {operator: Exists, minValues: 2}}}}
  types: {x: {needs: {example.com/family: x}}, y: {needs: {example.com/family: y}}}
  pods: {p: {}}
  makes: [{pods: [p], types: [x, y], minValues: {example.com/family: 2}}]
- name: a limit on cpu counts what was decided before
  pools: {default: {limits: {cpu: 20}}}
  types: {plain: {}}
  pods: {p: {count: 3, cpu: 6}}
  makes: [{pods: [p-00]}, {pods: [p-01]}]
  refuses: {p-02: its limits are reached}
- name: a limit leaves smaller types
  pools: {default: {limits: {cpu: 10}}}
  types: {large: {cpu: 16}, small: {cpu: 8}}
  pods: {p: {}}
  makes: [{pods: [p], types: [small]}]
- name: a limit is told that keeps away the only type with devices, not what smaller types lack
  pools: {default: {limits: {cpu: 10}}}
  types: {gpu: {cpu: 16, devices: {a: 1}}, small: {cpu: 8}}
  pods: {p: {wants: [r]}}
  refuses: {p: "NodePool default: its limits are reached"}
- name: what types lack within the limits is told where those beyond them lack it, too
  pools: {default: {limits: {cpu: 10}}}
  types: {large: {cpu: 16}, small: {cpu: 8}}
  pods: {p: {cpu: 32}}
  refuses: {p: "NodePool default: Insufficient cpu, needs 32 (8 free at most)"}
- name: a limit on memory
  pools: {default: {limits: {memory: 32Gi}}}
  types: {plain: {}}
  pods: {p: {count: 2, cpu: 6}}
  makes: [{pods: [p-00]}]
  refuses: {p-01: its limits are reached}
- name: a limit on nodes
  pools: {default: {limits: {nodes: 2}}}
  types: {plain: {}}
  nodeclaims: {old: {is: {type: plain}, pods: []}}
  pods: {p: {count: 3, cpu: 7}}
  joins: {old: [p-00]}
  makes: [{pods: [p-01]}]
  refuses: {p-02: its limits are reached}
- name: a limit of zero makes nothing
  pools: {default: {limits: {cpu: 0}}}
  types: {plain: {}}
  pods: {p: {}}
  refuses: {p: its limits are reached}
- name: pools that are not for the pod do not hide the one that is
  pools:
    a: {labels: {team: a}, weight: 9}
    b: {labels: {team: b}, weight: 8}
    c: {labels: {team: c}, weight: 7, limits: {nodes: 0}}
    d: {labels: {team: d}, weight: 6}
    e: {labels: {team: e}, taints: ["x:NoSchedule"]}
    red: {labels: {team: red}, limits: {nodes: 0}}
  types: {plain: {}}
  pods: {p: {selector: {team: red}}}
  refuses:
    p:
    - >-
      no new node: NodePool red: its limits are reached; NodePools a, b, c, d: the pod requires team red;
      NodePool e: untolerated taint x:NoSchedule
- name: a pool that is not for the pod says what it has
  pools: {a: {labels: {team: a}}}
  types: {plain: {}}
  pods: {p: {selector: {team: red}}}
  refuses: {p: "no new node: NodePool a: the pod requires team red (it has a)"}
- name: a limit on devices by their driver
  pools: {default: {limits: {a: 4}}}
  types: {two: {devices: {a: 2}}, eight: {devices: {a: 8}}, plain: {}}
  pods: {p: {count: 3, wants: [{name: r, count: 2}]}, q: {cpu: 8}}
  makes: [{pods: [p-00], types: [two]}, {pods: [p-01]}, {pods: [q], types: [plain]}]
  refuses: {p-02: no new node}
- name: a limit on devices by the name of a resource
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: 'device.driver == "a"'}}]}}
  pools: {default: {limits: {example.com/gpu: 2}}}
  types: {dra: {devices: {a: 2}}}
  pods: {p: {count: 3, asks: {example.com/gpu: 1}}}
  makes: [{pods: [p-00, p-01], drivers: [a], requests: {cpu: "2"}}]
  refuses: {p-02: its limits are reached}
- name: a limit counts a NodeClaim whose type is gone
  pools: {default: {limits: {cpu: 20, nodes: 3}}}
  types: {plain: {}}
  nodeclaims: {old: {is: {type: gone}, has: {cpu: 8}, conditions: {Initialized: true}}}
  pods: {p: {count: 2, cpu: 6}}
  makes: [{pods: [p-00]}]
  refuses: {p-01: its limits are reached}
- name: an untolerated taint of the pool keeps pods away
  pools: {default: {taints: ["gpu=yes:NoSchedule"]}}
  types: {plain: {}}
  pods: {p: {}, q: {tolerates: ["gpu:NoSchedule"]}}
  makes: [{pods: [q]}]
  refuses: {p: "untolerated taint gpu=yes:NoSchedule"}
- name: startup taints keep nobody away
  pools: {default: {startup: ["init:NoSchedule"]}}
  types: {plain: {}}
  pods: {p: {}}
  makes: [{pods: [p], startup: ["init:NoSchedule"], taints: []}]
- name: a pool to be avoided is taken where nothing else is
  pools: {soft: {weight: 9, taints: ["slow:PreferNoSchedule"]}, hard: {limits: {nodes: 1}}}
  types: {plain: {}}
  pods: {p: {cpu: 6}, q: {cpu: 6, priority: -1}}
  makes: [{pods: [p], pool: hard}, {pods: [q], pool: soft}]
- name: what is to be avoided is given up after what is preferred
  pools: {soft: {labels: {disk: fast}, taints: ["slow:PreferNoSchedule"]}, hard: {labels: {disk: slow}}}
  types: {plain: {}}
  pods: {p: {prefers: [{weight: 100, disk: fast}]}}
  makes: [{pods: [p], pool: hard}]
- name: daemons take their room of a new node
  daemons: {agent: {cpu: 2}, elsewhere: {cpu: 32, selector: {arch: arm64}}}
  types: {small: {cpu: 8}, large: {cpu: 16}}
  pods: {p: {cpu: 7}}
  makes: [{pods: [p], types: [large], requests: {cpu: "7"}}]
- name: daemons that select what every made node is labelled with take their room
  daemons:
    agent: {cpu: 2, selector: {karpenter.sh/initialized: "true"}}
    other: {cpu: 2, needs: {karpenter.sh/registered: {operator: Exists}}}
    early: {cpu: 4, needs: {karpenter.sh/initialized: {operator: DoesNotExist}}}
  types: {small: {cpu: 8}, large: {cpu: 16, price: 3}}
  pods: {p: {cpu: 5}, q: {cpu: 4}}
  makes: [{pods: [p, q], types: [large]}]
- name: pods are not promised the labels that nodes get only when they are ready
  types: {small: {}}
  pods: {p: {selector: {karpenter.sh/initialized: "true"}}}
  refuses: {p: "the pod requires karpenter.sh/initialized true (it has none)"}
- name: daemons that do not tolerate the pool take nothing
  pools: {default: {taints: ["gpu:NoSchedule"], startup: ["init:NoSchedule"]}}
  daemons: {agent: {cpu: 2}}
  types: {small: {cpu: 8}}
  pods: {p: {cpu: 7, tolerates: ["gpu:NoSchedule"]}}
  makes: [{pods: [p]}]
- name: daemons of some types take nothing of the others
  daemons: {agent: {cpu: 2, needs: {example.com/gpu: {operator: Exists}}}}
  types: {gpu: {needs: {example.com/gpu: "yes"}}, plain: {}}
  pods: {p: {cpu: 7}}
  makes: [{pods: [p], types: [plain]}]
- name: daemons take as much as their newest living pod where that is larger than the template
  daemons: {agent: {cpu: 1, ports: [81]}}
  types: {small: {cpu: 8}, large: {cpu: 16, price: 3}}
  nodes: {n1: {taints: ["full:NoSchedule"]}}
  pods: {agent-1: {daemon: agent, runs: n1, cpu: 2, ports: [80], phase: Running}, p: {cpu: 7}, q: {ports: [80]}, r: {ports: [81]}}
  makes: [{pods: [p], types: [large]}]
  refuses: {q: host port 80/TCP is taken by DaemonSet, r: host port 81/TCP is taken by DaemonSet}
  then:
  - gone: {pods: [kube-system/agent-1]}
    joins: {with p: [p, q]}
    refuses: {r: host port 81/TCP is taken by DaemonSet}
- name: daemons take what their template says where their living pods are smaller, or have ended
  daemons: {agent: {cpu: 1}}
  types: {small: {cpu: 8}, large: {cpu: 16, price: 3}}
  nodes: {n1: {taints: ["full:NoSchedule"]}}
  pods:
    agent-1: {daemon: agent, runs: n1, cpu: 100m, phase: Running}
    agent-2: {daemon: agent, runs: n1, cpu: 2, phase: Failed}
    agent-3: {daemon: agent, runs: n1, cpu: 2, phase: Running, deleting: true}
    other-1: {daemon: other, runs: n1, cpu: 2, phase: Running}
    p: {cpu: 7}
  makes: [{pods: [p], types: [small, large]}]
- name: a daemon of one zone takes nothing of hosts that are confined to another
  pools: {default: {needs: {zone: [a, b]}}}
  daemons: {agent: {cpu: 2, selector: {zone: a}, ports: [80]}}
  types: {small: {cpu: 8, zones: [a, b]}}
  pods: {p: {cpu: 8, selector: {zone: b}}, q: {cpu: 7, ports: [80], needs: {zone: ["!a"]}}, r: {cpu: 7, selector: {zone: a}}, s: {cpu: 1, ports: [80], selector: {zone: a}}}
  makes: [{pods: [p], needs: {zone: [b]}}, {pods: [q], needs: {zone: [b]}}]
  refuses: {r: "Insufficient cpu, needs 7 besides what DaemonSet kube-system/agent takes (6 free at most)", s: host port 80/TCP is taken by DaemonSet kube-system/agent}
- name: a daemon of one zone counts as long as a host may still be there
  pools: {default: {needs: {zone: [a, b]}}}
  daemons: {agent: {cpu: 2, needs: [{zone: [a], capacity: [spot]}, {zone: [c]}]}}
  types: {small: {cpu: 8, offers: [{zone: a, kind: spot}, {zone: a}, {zone: b}]}}
  pods: {p: {cpu: 7}, q: {cpu: 7, selector: {capacity: on-demand}}, r: {cpu: 4}, s: {cpu: 4, selector: {zone: b}}}
  makes: [{pods: [p], needs: {capacity: ["!spot"], zone: [a, b]}}, {pods: [q]}, {pods: [r, s], needs: {zone: [b]}}]
- name: a daemon of a zone that a type cannot be had in takes nothing of it
  pools: {default: {needs: {zone: [a, b]}}}
  daemons: {agent: {cpu: 2, selector: {zone: a}}}
  types: {small: {cpu: 8, zones: [b]}}
  pods: {p: {cpu: 8}}
  makes: [{pods: [p]}]
- name: a NodeClaim that is written is where its labels say that it is
  pools: {default: {needs: {zone: [a, b]}}}
  daemons: {agent: {cpu: 2, selector: {zone: a}}}
  types: {small: {cpu: 8, zones: [a, b]}}
  nodeclaims: {one: {is: {type: small, zone: a}}, two: {is: {type: small, zone: b}}}
  pods: {p: {cpu: 8}, q: {cpu: 6}}
  joins: {one: [q], two: [p]}
- name: no more pods than a type takes
  types: {plain: {pods: 2}}
  pods: {p: {count: 3}}
  makes: [{pods: [p-00, p-01]}, {pods: [p-02]}]
- name: host ports are taken once a node
  types: {plain: {}}
  pods: {p: {count: 2, ports: [80]}, q: {ports: [81]}}
  makes: [{pods: [p-00, q]}, {pods: [p-01]}]
- name: a host port of a DaemonSet is taken on every new node
  daemons: {agent: {ports: [80]}}
  types: {plain: {}}
  pods: {p: {ports: [80]}, q: {ports: [81]}}
  makes: [{pods: [q]}]
  refuses: {p: host port 80/TCP is taken by DaemonSet kube-system/agent}
- name: a host port is free on types and in pools that its DaemonSet does not run on
  pools: {closed: {taints: ["gpu:NoSchedule"], weight: 1}, open: {}}
  daemons: {agent: {ports: [80], needs: {example.com/gpu: {operator: Exists}}}, other: {ports: [81]}}
  types: {gpu: {needs: {example.com/gpu: "yes"}}, plain: {price: 2}}
  pods: {p: {ports: [80]}, q: {ports: [81], tolerates: ["gpu:NoSchedule"]}}
  makes: [{pods: [q], pool: closed}, {pods: [p], pool: open, types: [plain]}]
- name: a host port of a DaemonSet is taken on a node being set up and of a NodeClaim that is written
  daemons: {agent: {ports: [80]}}
  types: {plain: {}}
  nodes: {n1: {labels: {pool: default, type: plain, zone: z1}, machine: m1}}
  nodeclaims: {old: {is: {type: plain}, node: n1, machine: m1}, more: {types: [plain]}}
  pods: {p: {ports: [80]}}
  refuses: {p: host port 80/TCP is taken by DaemonSet kube-system/agent}
- name: one required term is enough
  types: {plain: {zones: [z1, z2]}}
  pods: {p: {needs: [{zone: z9}, {zone: z2}]}}
  makes: [{pods: [p], needs: {zone: [z2]}}]
- name: the last of many required terms is tried
  types: {plain: {}}
  pods: {p: {needs: [{zone: a1}, {zone: a2}, {zone: a3}, {zone: a4}, {zone: a5}, {zone: a6}, {zone: a7}, {zone: a8}, {zone: a9},
    {zone: b1}, {zone: b2}, {zone: b3}, {zone: b4}, {zone: b5}, {zone: b6}, {zone: b7}, {zone: b8}, {zone: b9},
    {zone: c1}, {zone: c2}, {zone: c3}, {zone: c4}, {zone: c5}, {zone: c6}, {zone: c7}, {zone: c8}, {zone: c9},
    {zone: d1}, {zone: d2}, {zone: d3}, {zone: d4}, {zone: d5}, {zone: d6}, {zone: d7}, {zone: z1}]}}
  makes: [{pods: [p], needs: {zone: [z1]}}]
- name: preferences are held as long as they can be
  types: {plain: {zones: [z1, z2]}}
  pods: {p: {prefers: [{weight: 1, zone: z2}, {weight: 2, capacity: on-demand}]}}
  makes: [{pods: [p], needs: {zone: [z2], capacity: [on-demand]}}]
- name: of preferences that exclude each other the heavier one is held
  types: {plain: {zones: [z1, z2]}}
  pods: {p: {prefers: [{weight: 1, zone: z1}, {weight: 2, zone: z2}]}}
  makes: [{pods: [p], needs: {zone: [z2]}}]
- name: a preference that cannot be met gives up no other
  types: {plain: {zones: [z1, z2]}}
  pods: {p: {prefers: [{weight: 100, zone: z9}, {weight: 1, zone: z2}]}}
  makes: [{pods: [p], needs: {zone: [z2]}}]
- name: of three preferences the pair that weighs most is held
  types: {plain: {offers: [{zone: z1, kind: spot}, {zone: z2, kind: on-demand}]}}
  pods: {p: {prefers: [{weight: 5, zone: z1}, {weight: 3, capacity: on-demand}, {weight: 3, zone: z2}]}}
  makes: [{pods: [p], needs: {zone: [z2], capacity: [on-demand]}}]
- name: a node by its name is never a new one
  types: {plain: {}}
  pods: {p: {selector: {kubernetes.io/hostname: n7}}}
  refuses: {p: no new node}
- name: former names of labels count as the present ones
  types: {plain: {zones: [z1, z2]}}
  pods: {p: {selector: {failure-domain.beta.kubernetes.io/zone: z2}}}
  makes: [{pods: [p], needs: {zone: [z2]}}]
- name: pods of two zones are on two NodeClaims
  types: {plain: {zones: [z1, z2]}}
  pods: {p: {selector: {zone: z1}}, q: {selector: {zone: z2}}, s: {}}
  makes: [{pods: [p, s], needs: {zone: [z1]}}, {pods: [q], needs: {zone: [z2]}}]
- name: the more urgent pods have the limit first
  pools: {default: {limits: {nodes: 1}}}
  types: {plain: {}}
  pods: {a: {cpu: 8}, z: {cpu: 8, priority: 5}}
  makes: [{pods: [z]}]
  refuses: {a: its limits are reached}
- name: pods with devices go before larger ones without
  types: {gpu: {devices: {a: 1}, cpu: 4}, plain: {cpu: 8}}
  pods: {p: {cpu: 6}, q: {wants: [r]}}
  makes: [{pods: [q], types: [gpu]}, {pods: [p], types: [plain]}]
- name: pods without devices do not fill up what has some where other room is
  types: {gpu: {devices: {a: 1}, price: 9}, plain: {cpu: 4}}
  pods: {q: {wants: [r]}, p: {}}
  nodeclaims: {old: {is: {type: plain, zone: z1}, pods: []}}
  joins: {old: [p]}
  makes: [{pods: [q], types: [gpu]}]
- name: pods without devices take room beside devices before they need another node
  types: {gpu: {devices: {a: 1}, price: 9}, plain: {cpu: 4}}
  pods: {q: {wants: [r]}, p: {}}
  makes: [{pods: [p, q], types: [gpu]}]
- name: a NodeClaim of pods without devices never becomes a machine with some
  types: {gpu: {devices: {a: 1}, cpu: 64, price: 30}, plug: {has: {example.com/gpu: 8}, cpu: 64}, plain: {cpu: 4}}
  pods: {p: {count: 3, cpu: 2}}
  makes: [{pods: [p-00, p-01], types: [plain]}, {pods: [p-02], types: [plain]}]
- name: where only machines with devices are large enough they are taken
  types: {gpu: {devices: {a: 1}, cpu: 64, price: 30}, plain: {cpu: 4}}
  pods: {p: {cpu: 32}}
  makes: [{pods: [p], types: [gpu], drivers: []}]
- name: a resource that a device plugin serves is asked of the node
  types: {plug: {has: {example.com/gpu: 2}}, plain: {}}
  pods: {p: {count: 3, asks: {example.com/gpu: 1}}}
  makes: [{pods: [p-00, p-01], types: [plug], requests: {cpu: "2", example.com/gpu: "2"}}, {pods: [p-02]}]
- name: a resource that nobody serves makes no NodeClaim
  types: {plain: {}}
  pods: {p: {asks: {example.com/gpu: 1}}}
  refuses: {p: example.com/gpu}
- name: a NodeClaim serves a resource by plugin or by driver and the cheaper one wins
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: 'device.driver == "a"'}}]}}
  types: {dra: {devices: {a: 2}, price: 1}, plug: {has: {example.com/gpu: 2}, price: 2}, plug2: {has: {example.com/gpu: 2}, price: 3}}
  pods: {p: {count: 2, asks: {example.com/gpu: 1}}}
  makes: [{pods: [p-00, p-01], types: [dra], drivers: [a], requests: {cpu: "2"}}]
- name: the kind that has room is taken where the cheaper one has none
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: 'device.driver == "a"'}}]}}
  types: {dra: {devices: {a: 2}, price: 1}, plug: {has: {example.com/gpu: 8}, price: 2}}
  pods: {p: {asks: {example.com/gpu: 4}}}
  makes: [{pods: [p], types: [plug], drivers: [], requests: {cpu: "1", example.com/gpu: "4"}}]
- name: a cheap type without room for the pod does not make its kind the cheaper one
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: 'device.driver == "a"'}}]}}
  types:
    dra-small: {devices: {a: 2}, cpu: 2, price: 1}
    dra-large: {devices: {a: 2}, cpu: 16, price: 9}
    plug: {has: {example.com/gpu: 2}, cpu: 16, price: 5}
  pods: {p: {cpu: 8, asks: {example.com/gpu: 1}}}
  makes: [{pods: [p], types: [plug], drivers: [], requests: {cpu: "8", example.com/gpu: "1"}}]
- name: a cheap type without devices enough does not make its kind the cheaper one
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: 'device.driver == "a"'}}]}}
  types:
    dra-one: {devices: {a: 1}, price: 1}
    dra-four: {devices: {a: 4}, price: 9}
    plug: {has: {example.com/gpu: 2}, price: 5}
  pods: {p: {asks: {example.com/gpu: 2}}}
  makes: [{pods: [p], types: [plug], drivers: []}]
- name: a cheap type that is elsewhere than the pod's other devices does not make its kind the cheaper one
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: 'device.driver == "a"'}}]}}
  types:
    dra-far: {devices: {a: 1}, zones: [z2], price: 1}
    dra-near: {devices: {a: 1}, zones: [z1], price: 9}
    plug: {has: {example.com/gpu: 1}, zones: [z1], price: 5}
  slices: [{pool: net, driver: b, node: {zone: z1}, devices: [x]}]
  pods: {p: {asks: {example.com/gpu: 1}, wants: [{name: r, class: b}]}}
  makes: [{pods: [p], types: [plug], drivers: []}]
- name: too few of the plugin's types for minValues leave a dearer kind
  pools: {default: {needs: {type: {operator: Exists, minValues: 2}}}}
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: 'device.driver == "a"'}}]}}
  types:
    dra-one: {devices: {a: 1}, price: 7}
    dra-two: {devices: {a: 1}, price: 8}
    plug-small: {has: {example.com/gpu: 1}, cpu: 2, price: 1}
    plug: {has: {example.com/gpu: 1}, cpu: 16, price: 5}
  pods: {p: {cpu: 8, asks: {example.com/gpu: 1}}}
  makes: [{pods: [p], types: [dra-one, dra-two], drivers: [a]}]
- name: a limit counts a machine whose NodeClaim failed until it is gone
  pools: {default: {limits: {nodes: 1}}}
  types: {gpu: {devices: {a: 1}}}
  nodeclaims:
    nc: {is: {type: gpu}, node: n1, pods: [p], conditions: {Launched: true, Registered: true, Initialized: false}}
  pods: {p: {wants: [r]}}
  refuses: {p: its limits are reached}
- name: a limit does not count what was never launched
  pools: {default: {limits: {nodes: 1}}}
  types: {plain: {}}
  nodeclaims: {nc: {types: [plain], pods: [p], conditions: {Launched: false}}}
  pods: {p: {}}
  makes: [{pods: [p]}]
- name: a pool that is invalid makes nothing though nobody has said so yet
  pools:
    named: {weight: 9, needs: {kubernetes.io/hostname: [n1]}}
    beside: {weight: 8, labels: {zone: z1}, needs: {zone: [z1], cpus: {operator: Gt, values: [many]}}}
    least: {weight: 7, needs: {arch: {operator: In, values: [amd64], minValues: 2}}}
    sound: {}
  types: {plain: {}}
  pods: {p: {}}
  makes: [{pods: [p], pool: sound}]
- name: types that are not to be had where the devices are do not count as choice
  pools: {default: {needs: {type: {operator: Exists, minValues: 2}}}}
  types: {one: {zones: [z1]}, two: {zones: [z2]}}
  slices: [{pool: net, driver: b, node: {zone: z1}, devices: [x]}]
  pods: {p: {wants: [{name: r, class: b}]}}
  refuses: {p: too few values would remain possible}

- name: overhead, init containers and the number of pods take room
  types: {t: {pods: 2}}
  pods:
    a: {spec: {overhead: {cpu: "5"}}}
    b: {spec: {initContainers: [{name: init, resources: {requests: {cpu: "5"}}}]}}
    c: {count: 3}
  makes: [{pods: [a, c-00]}, {pods: [b, c-01]}, {pods: [c-02]}]
