# Devices that pods of DaemonSets will take of nodes to come.
- name: a daemon has its device before any pod
  daemons: {agent: {wants: [r]}}
  types: {one: {devices: {a: 1}}, two: {devices: {a: 2}, price: 2}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [two], drivers: [a]}]
- name: what the daemon leaves is filled before another node is made
  daemons: {agent: {wants: [r]}}
  types: {gpu: {devices: {a: 3}}}
  pods: {p: {count: 3, wants: [r]}}
  makes: [{pods: [p-00, p-01]}, {pods: [p-02]}]
- name: a daemon that takes the last device leaves none
  daemons: {agent: {wants: [r]}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}, q: {}}
  makes: [{pods: [q], drivers: []}]
  refuses: {p: needs 1 matching free device besides those of DaemonSet kube-system/agent (at most 0 free)}
- name: a daemon takes only of types that it runs on
  daemons: {agent: {wants: [r], needs: {example.com/gpu: {operator: Exists}}}}
  types: {seen: {needs: {example.com/gpu: "yes"}, devices: {a: 1}}, unseen: {devices: {a: 1}, price: 2}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [unseen]}]
- name: a daemon that does not tolerate the pool takes no device
  pools: {default: {taints: ["gpu:NoSchedule"]}}
  daemons: {agent: {wants: [r]}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r], tolerates: ["gpu:NoSchedule"]}}
  makes: [{pods: [p]}]
- name: a daemon that a type can never serve does not start there
  daemons: {agent: {wants: [{name: r, class: b}]}}
  types: {gpu: {devices: {a: 1}}, plain: {price: 2}}
  pods: {p: {wants: [r]}, q: {cpu: 7}}
  makes: [{pods: [p], types: [gpu]}, {pods: [q], types: [plain]}]
- name: a claim of a daemon that a type serves in part takes nothing of it
  daemons: {agent: {wants: [r, {name: s, class: b}]}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: nobody knows what daemons leave that ask for more than there is
  daemons: {one: {wants: [r]}, two: {wants: [{name: r, count: 2}]}}
  types: {small: {devices: {a: 2}}, large: {devices: {a: 4}, price: 2}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [large]}]
- name: daemons that ask for more than there is keep pods with devices away and say so
  daemons: {one: {wants: [r]}, two: {wants: [{name: r, count: 2}]}}
  types: {small: {devices: {a: 2}}}
  pods: {p: {wants: [r]}, q: {}}
  makes: [{pods: [q]}]
  refuses: {p: its DaemonSets ask for more devices than there are}
- name: administrators take nothing of pods
  namespaces: {kube-system: {admin: true}}
  daemons: {agent: {wants: [{name: r, admin: true}]}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: a daemon without its template waits and takes nothing
  daemons: {agent: {wants: [r]}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  gone: {templates: [agent-gpu]}
  refuses: {p: no new node}
  then:
  - gone: {templates: [agent-gpu]}
    makes: [{pods: [p]}]
- name: a claim by name that has its devices takes none
  daemons: {agent: {claims: [held]}}
  nodes: {n1: {}}
  slices: [{pool: n1, node: n1, devices: [x]}]
  claims: {kube-system/held: {has: [n1/x], at: {zone: z9}, users: [u]}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: a claim by name has its devices on one node and not on every one
  daemons: {agent: {claims: [open]}}
  claims: {kube-system/open: [r]}
  types: {gpu: {devices: {a: 2}}}
  pods: {p: {count: 3, wants: [r]}}
  makes: [{pods: [p-00]}, {pods: [p-01, p-02]}]
- name: a daemon whose claim is out of reach has no use for the device of its template
  daemons: {agent: {claims: [held], wants: [r]}}
  nodes: {n1: {}}
  slices: [{pool: n1, node: n1, devices: [x]}]
  claims: {kube-system/held: {has: [n1/x], at: {zone: z9}, users: [u]}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: a daemon takes devices by the name of a resource
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: "device.driver == 'a'"}}]}}
  daemons: {agent: {asks: {example.com/gpu: 1}}}
  types: {one: {devices: {a: 1}}, two: {devices: {a: 2}, price: 2}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [two]}]
- name: a daemon that a device plugin serves takes no device of another kind
  daemons: {agent: {asks: {example.com/fpga: 1}}}
  types: {both: {has: {example.com/fpga: 1}, devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: a daemon that a device plugin serves closes the same devices to claims
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: "device.driver == 'a'"}}]}}
  daemons: {agent: {asks: {example.com/gpu: 1}}}
  types: {both: {has: {example.com/gpu: 2}, devices: {a: 2}}, driver: {devices: {a: 2}, price: 2}}
  pods: {p: {wants: [{name: r, class: gpus}]}}
  makes: [{pods: [p], types: [driver]}]
- name: a daemon with a claim closes the same devices to the plugin's pods
  classes: {gpus: {extendedResourceName: example.com/gpu, selectors: [{cel: {expression: "device.driver == 'a'"}}]}}
  daemons: {agent: {wants: [{name: r, class: gpus}]}}
  types: {both: {has: {example.com/gpu: 2}, devices: {a: 2}}}
  pods: {p: {asks: {example.com/gpu: 1}}}
  refuses: {p: "a device plugin and DRA both announce example.com/gpu, and pods use DRA"}
- name: a daemon draws counters of the device whose partition it takes
  daemons: {agent: {wants: [{name: r, where: ['device.attributes["a"].kind == "slice"']}]}}
  types:
    gpu:
      counters: [{driver: a, name: c, has: {memory: 40Gi}}]
      devices:
      - {driver: a, name: whole, is: {kind: whole}, draws: {c: {memory: 40Gi}}}
      - {driver: a, name: "slice-{index}", count: 2, is: {kind: slice}, draws: {c: {memory: 20Gi}}}
  pods:
    p: {wants: [{name: r, where: ['device.attributes["a"].kind == "whole"']}]}
    q: {wants: [{name: r, where: ['device.attributes["a"].kind == "slice"']}]}
  makes: [{pods: [q]}]
  refuses: {p: no new node}
- name: a daemon takes a share of a device that many can have
  daemons: {agent: {wants: [{name: r, takes: {memory: 6Gi}}]}}
  types: {gpu: {devices: [{driver: a, shared: true, has: {memory: 8Gi}}]}}
  pods: {p: {wants: [{name: r, takes: {memory: 4Gi}}]}, q: {wants: [{name: r, takes: {memory: 2Gi}}]}}
  makes: [{pods: [q]}]
  refuses: {p: no new node}
- name: a daemon of one zone takes no device of hosts that are confined to another
  pools: {default: {needs: {zone: [a, b]}}}
  daemons: {agent: {wants: [r], selector: {zone: a}}}
  types: {gpu: {devices: {a: 1}, zones: [a, b]}}
  pods: {p: {wants: [r], selector: {zone: b}}, q: {wants: [r], selector: {zone: a}}, s: {wants: [r]}}
  makes: [{pods: [p], needs: {zone: [b]}}, {pods: [s], needs: {zone: [b]}}]
  refuses:
    q: needs 1 matching free device besides those of DaemonSet kube-system/agent (at most 0 free)
- name: a pod without a zone goes to the one in which no daemon takes its room
  pools: {default: {needs: {zone: [a, b, c]}}}
  daemons: {one: {cpu: 2, selector: {zone: a}}, two: {cpu: 2, selector: {zone: b}}}
  types: {plain: {cpu: 4, zones: [a, b, c]}}
  pods: {p: {cpu: 3}}
  makes: [{pods: [p], needs: {zone: [c]}}]
- name: daemons of different zones are not added up against a pod that fits beside each
  pools: {default: {needs: {zone: [a, b, c]}}}
  daemons: {one: {cpu: 1, selector: {zone: a}}, two: {cpu: 1, selector: {zone: b}}, three: {cpu: 1, selector: {zone: c}}}
  types: {plain: {cpu: 4, zones: [a, b, c]}}
  pods: {p: {cpu: 3}}
  makes: [{pods: [p], needs: {zone: [a]}}]
- name: daemons of different zones do not contend for a device
  pools: {default: {needs: {zone: [a, b, c]}}}
  daemons: {one: {wants: [r], selector: {zone: a}}, two: {wants: [r], needs: [{zone: [b]}, {zone: [b], arch: amd64}]}}
  types: {gpu: {devices: {a: 2}, zones: [a, b, c]}}
  pods:
    p: {wants: [r], selector: {zone: a}}
    q: {wants: [r], selector: {zone: b}}
    s: {wants: [{name: r, count: 2}], selector: {zone: c}}
  makes: [{pods: [p], needs: {zone: [a]}}, {pods: [q], needs: {zone: [b]}}, {pods: [s], needs: {zone: [c]}}]
- name: a host that is confined later gives back what a daemon of another zone would have had
  pools: {default: {needs: {zone: [a, b]}}}
  daemons: {agent: {wants: [r], selector: {zone: a}}}
  types: {gpu: {devices: {a: 2}, zones: [a, b]}}
  pods: {p: {wants: [r], priority: 2}, q: {wants: [r], priority: 1, selector: {zone: b}}}
  makes: [{pods: [p, q], needs: {zone: [b]}}]
- name: a daemon of another zone lets go of a device on the network
  pools: {default: {needs: {zone: [a, b]}}}
  daemons: {agent: {wants: [r], selector: {zone: a}}}
  types: {plain: {zones: [a, b]}}
  slices: [{pool: net, node: all, devices: [x]}]
  pods: {p: {wants: [r], selector: {zone: b}}}
  makes: [{pods: [p], needs: {zone: [b]}}]
- name: a daemon of some types has its device of a NodeClaim that is written
  daemons: {agent: {wants: [r], needs: {example.com/gpu: {operator: Exists}}}}
  types: {seen: {needs: {example.com/gpu: "yes"}, devices: {a: 1}}}
  nodeclaims: {one: {types: [seen]}, two: {is: {type: seen}}}
  pods: {p: {wants: [r]}}
  refuses: {p: needs 1 matching free device besides those of DaemonSet kube-system/agent}
- name: a NodeClaim that is written has no device of a daemon of another zone
  pools: {default: {needs: {zone: [a, b]}}}
  daemons: {agent: {wants: [r], selector: {zone: a}}}
  types: {gpu: {devices: {a: 1}, zones: [a, b]}}
  nodes: {n1: {labels: {pool: default, type: gpu, zone: b}, machine: m1}}
  nodeclaims: {one: {is: {type: gpu, zone: a}}, two: {is: {type: gpu, zone: b}}, up: {is: {type: gpu, zone: b}, node: n1, machine: m1}}
  pods: {p: {wants: [r]}, q: {wants: [r]}}
  joins: {two: [q], up: [p]}
- name: daemons of a NodeClaim that is written count as those of a new one
  daemons: {agent: {wants: [r]}}
  types: {gpu: {devices: {a: 3}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
  then:
  - pods: {q: {count: 2, wants: [r]}}
    joins: {with p: [p, q-00]}
    makes: [{pods: [q-01]}]
  - launched: {p: {type: gpu}, q-01: {type: gpu, node: n2}}
    pods: {s: {count: 2, wants: [r]}}
    joins: {with p: [p, q-00], with q-01: [q-01, s-00]}
    makes: [{pods: [s-01]}]
- name: a daemon that is on a node being set up has its own device
  daemons: {agent: {wants: [r]}}
  types: {gpu: {devices: {a: 3}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
  then:
  - launched: {p: {type: gpu, node: n1}}
    claims: {kube-system/held: {has: [n1/a-2], users: [agent-n1]}}
    pods:
      agent-n1: {daemon: agent, claims: [held], runs: n1, scheduler: other}
      q: {count: 2, wants: [r]}
    joins: {with p: [p, q-00]}
    makes: [{pods: [q-01]}]
- name: a node that came up with its daemon and as promised was not made in vain
  daemons: {agent: {wants: [r]}}
  types: {gpu: {devices: {a: 2}}}
  pods: {p: {wants: [{name: r, count: 1}]}}
  makes: [{pods: [p]}]
  then:
  - launched: {p: {type: gpu, node: n1, ready: true}}
    binds: {p: n1}
- name: a daemon takes of what many nodes reach
  daemons: {agent: {wants: [{name: r, class: b}]}}
  types: {plain: {cpu: 4}}
  slices: [{pool: net, driver: b, node: all, devices: [x, y]}]
  pods: {p: {wants: [{name: r, class: b}], cpu: 2}, q: {wants: [{name: r, class: b}], cpu: 2}}
  makes: [{pods: [p]}]
  refuses: {q: no new node}
- name: a daemon has the only device of the zone that a pod wants a node in
  daemons: {agent: {wants: [{name: r, class: b}]}}
  types: {plain: {cpu: 4, zones: [z1, z2]}}
  slices:
  - {pool: net1, driver: b, node: {zone: z1}, devices: [x]}
  - {pool: net2, driver: b, node: {zone: z2}, devices: [y]}
  pods: {p: {wants: [{name: r, class: b}], needs: {zone: [z2]}}}
  refuses: {p: no new node}
- name: a daemon has the only device of each zone that a node can be in
  daemons: {agent: {wants: [{name: r, class: b}]}}
  types: {plain: {cpu: 4, zones: [z1, z2]}}
  slices:
  - {pool: net1, driver: b, node: {zone: z1}, devices: [x]}
  - {pool: net2, driver: b, node: {zone: z2}, devices: [y]}
  pods: {p: {wants: [{name: r, class: b}]}, q: {}}
  makes: [{pods: [q]}]
  refuses: {p: no new node}
- name: a daemon has nothing of the zones that its node cannot be in any more
  daemons: {agent: {wants: [{name: r, class: b}]}}
  types: {plain: {cpu: 5, zones: [z1, z2]}}
  slices:
  - {pool: net1, driver: b, node: {zone: z1}, devices: [x, y]}
  - {pool: net2, driver: b, node: {zone: z2}, devices: [y, z]}
  pods: {p: {wants: [{name: r, class: b}], cpu: 4}, q: {wants: [{name: r, class: b}], cpu: 4}}
  makes: [{pods: [p], needs: {zone: [z1]}}, {pods: [q], needs: {zone: [z2]}}]
- name: a daemon that no device of a zone is there for starts in the others only
  daemons: {agent: {wants: [{name: r, class: b}]}}
  types: {gpu: {cpu: 5, zones: [z1, z2], devices: {a: 1}}}
  slices:
  - {pool: net1, driver: b, node: {zone: z1}, devices: [x]}
  pods:
    p: {wants: [{name: r, class: b}], needs: {zone: [z1]}}
    q: {wants: [r], needs: {zone: [z2]}}
  makes: [{pods: [q]}]
  refuses: {p: no new node}
- name: daemons that ask for too much in one zone keep no pod away from another
  daemons: {one: {wants: [{name: r, class: b}]}, two: {wants: [{name: r, class: b}]}}
  types: {gpu: {cpu: 5, zones: [z1, z2], devices: {a: 1}}}
  slices:
  - {pool: net1, driver: b, node: {zone: z1}, devices: [x]}
  - {pool: net2, driver: b, node: {zone: z2}, devices: [y, z]}
  pods:
    p: {wants: [r], needs: {zone: [z1]}}
    q: {wants: [r], needs: {zone: [z2]}}
  makes: [{pods: [q]}]
  refuses: {p: its DaemonSets ask for more devices than there are}
- name: a daemon that takes all of a plugin's devices is named
  daemons: {agent: {asks: {vendor.io/chip: 8}}, logs: {}}
  types: {gpu: {has: {vendor.io/chip: 8}}}
  pods: {p: {asks: {vendor.io/chip: 1}}}
  refuses: {p: "Insufficient vendor.io/chip, needs 1 besides what DaemonSet kube-system/agent takes (0 free at most)"}
- name: a daemon is not named where the type is too small without it
  daemons: {agent: {asks: {vendor.io/chip: 1}}}
  types: {gpu: {has: {vendor.io/chip: 8}}}
  pods: {p: {asks: {vendor.io/chip: 9}}}
  refuses: {p: "Insufficient vendor.io/chip, needs 9 (7 free at most)"}
- name: a daemon that takes all of a plugin's devices in one zone leaves those of the other
  daemons: {agent: {asks: {vendor.io/chip: 8}, selector: {zone: z1}}}
  types: {gpu: {has: {vendor.io/chip: 8}, zones: [z1, z2]}}
  pods: {p: {asks: {vendor.io/chip: 1}}}
  makes: [{pods: [p], needs: {zone: ["!z1"]}}]
- name: a daemon of placeholders leaves its devices and CPUs to the pods that would preempt it, also to later ones
  daemons: {filler: {priority: -10, cpu: 7, asks: {vendor.io/chip: 8}}}
  types: {gpu: {has: {vendor.io/chip: 8}}}
  pods: {p: {cpu: 4, asks: {vendor.io/chip: 4}}}
  makes: [{pods: [p]}]
  then:
  - pods: {q: {cpu: 4, asks: {vendor.io/chip: 4}}}
    joins: {with p: [p, q]}
- name: a daemon of placeholders leaves the devices of its claims, and an agent beside it does not
  daemons: {filler: {priority: -10, wants: [{name: r, count: 2}]}, agent: {wants: [r]}}
  types: {gpu: {devices: {a: 3}}}
  pods: {p: {count: 3, wants: [r]}}
  makes: [{pods: [p-00, p-01]}, {pods: [p-02]}]
- name: a daemon of placeholders keeps its devices from an equal priority
  daemons: {filler: {priority: -10, asks: {vendor.io/chip: 8}}}
  types: {gpu: {has: {vendor.io/chip: 8}}}
  pods: {p: {priority: -10, asks: {vendor.io/chip: 1}}}
  refuses: {p: besides what DaemonSet kube-system/filler takes}
- name: daemons that are never preempted keep their room whatever their priority
  daemons:
    foreign: {priority: -10, scheduler: default-scheduler, asks: {vendor.io/chip: 8}}
    plain: {priority: -10, cpu: 5}
  types: {gpu: {has: {vendor.io/chip: 8}}}
  pods: {p: {asks: {vendor.io/chip: 1}}, q: {cpu: 4}}
  refuses: {p: DaemonSet kube-system/foreign, q: kube-system/plain}
