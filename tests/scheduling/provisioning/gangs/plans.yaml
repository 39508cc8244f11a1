# A world in the shorthand, then the cases, which replace its words.
# `makes` has the cheapest type, the zone and the rack of each NodeClaim. `bound` counts pods once all nodes are up.
pools: {default: {}}
topologies: {default: {levels: [{nodeLabel: topology.kubernetes.io/zone, alias: zone}, {nodeLabel: kubernetes.io/hostname, alias: host}]}}
types: {one: {devices: {a: 1}, offers: [{zone: z1, price: 2}, {zone: z2, price: 1}]}}
groups: {g: {min: 3, required: zone}}
pods: {p: {group: g, wants: [r], count: 3}}
---
- name: all nodes are in the cheapest zone
  makes: [one z2, one z2, one z2]
  bound: 3
- name: without a constraint the zone stays open
  groups: {g: {min: 3}}
  makes: [one, one, one]
  bound: 3
- name: a NodePool that cannot launch all launches none, and serves a lone pod instead
  pools: &two {default: {limits: {cpu: 16}}}
  pods: {p: &three {group: g, wants: [r], count: 3}, solo: {wants: [r]}}
  says: "PodGroup default/g gets new nodes only if its whole minimum fits; pod p-0"
  makes: [one]
  bound: 1
- name: the surplus gets what there is
  pools: {default: {limits: {cpu: 24}}}
  groups: {g: {min: 2, required: zone}}
  pods: {p: {<<: *three, count: 4}}
  makes: [one z2, one z2, one z2]
  bound: 3
- name: of two gangs that do not both fit one gets all nodes
  pools: {default: {limits: {cpu: 32}}}
  groups: {g: {min: 3}, h: {min: 3}}
  pods: {p: *three, q: {<<: *three, group: h}}
  makes: [one, one, one]
  bound: 3
- name: a gang that lacks pods gets no node
  groups: {g: {min: 4}}
  makes: []
- name: a gang over its queue's limit gets no node
  objects:
    q: {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: default-queue}, spec: {resources: {gpu: {limit: 2}}}}
  says: gpu limit
  makes: []
- name: the last member decides the zone
  pods: {p: {<<: *three, count: 2}, z: {group: g, wants: [r], selector: {zone: z1}}}
  makes: [one z1, one z1, one z1]
  bound: 3
- name: existing room is used where that is cheaper
  nodes: &old {n: {labels: {zone: z1, kubernetes.io/hostname: n}}}
  slices: [{node: n, devices: [d0, d1]}]
  says: waits until all nodes planned
  makes: [one z1]
  bound: 3
- name: a running member fixes the zone
  nodes: *old
  pods: {p: {<<: *three, count: 2}, first: {group: g, runs: n}}
  makes: [one z1, one z1]
  bound: 2
- name: the surplus of a running gang stays in its zone
  nodes: *old
  pods: {p: {<<: *three, count: 1}, first: {group: g, runs: {n: 3}}}
  makes: [one z1]
  bound: 1
- name: one host is required
  groups: {g: {min: 3, required: host}}
  types: {one: {devices: {a: 1}}, four: {devices: {a: 4}, price: 9}}
  makes: [four z1]
  bound: 3
- name: no host is large enough
  groups: {g: {min: 3, required: host}}
  says: does not fit on one node
  makes: []
- name: a preferred level is given up for the next one
  groups: {g: {min: 3, preferred: host}}
  makes: [one z2, one z2, one z2]
  bound: 3
- name: no NodePool knows the required label
  topologies: &racks {default: {levels: [{nodeLabel: topology.kubernetes.io/zone, alias: zone}, rack]}}
  groups: {g: {min: 3, required: rack}}
  says: no NodePool sets the labels topology.kubernetes.io/zone, rack
  makes: []
- name: new nodes would lack a lower label of the topology
  topologies: *racks
  says: rack
  makes: []
- name: subgroups get a rack each in one zone, and one that cannot be whole gets nothing
  topologies: *racks
  pools: {r1: {labels: {rack: r1}, limits: {cpu: 24}}, r2: {needs: {rack: [r2, r3]}, limits: {cpu: 24}}}
  groups: {g: {required: zone, minGroups: 2, subgroups: {a: &pair {min: 2, required: rack}, b: *pair, c: *pair}}}
  pods: {a: {group: g/a, wants: [r], count: 2}, b: {group: g/b, wants: [r], count: 2}, c: {group: g/c, wants: [r], count: 2}}
  makes: [one z2 r1, one z2 r1, one z2 r2, one z2 r2]
  bound: 4
- name: members avoid each other
  pods: {p: {group: g, count: 3, labels: {app: p}, anti: [{by: host, of: {app: p}}]}}
  makes: [one z2, one z2, one z2]
  bound: 3
- name: members avoid each other, and one has an existing node
  nodes: *old
  groups: {g: {min: 3}}
  pods: {p: {group: g, count: 3, labels: {app: p}, anti: [{by: host, of: {app: p}}]}}
  makes: [one, one]
  bound: 3
- name: members spread over zones
  groups: {g: {min: 2}}
  pods: {p: {<<: *three, count: 2, labels: {app: p}, spread: [{by: zone, of: {app: p}}]}}
  makes: [one z1, one z2]
  bound: 2
- name: members share one claim
  claims: {c: [r]}
  pods: {p: {group: g, count: 3, claims: [c]}}
  makes: [one z2]
  bound: 3
- name: nodes that could become a large type do not use up the limit
  pools: {default: {limits: {cpu: 64}}}
  types: {small: {cpu: 4, devices: {a: 1}}, large: {cpu: 48, devices: {a: 1}, price: 4}}
  groups: {g: {min: 3}}
  makes: [small, small, small]
  bound: 3
- name: only a size between the smallest and the largest stays within both limits
  pools: {default: {limits: {cpu: 40, nodes: 2}}}
  types: {s: {cpu: 4, devices: {a: 1}}, m: {cpu: 16, devices: {a: 2}, price: 2}, l: {cpu: 40, devices: {a: 3}, price: 3}}
  groups: {g: {min: 4}}
  pods: {p: {<<: *three, count: 4}}
  makes: [m, m]
  bound: 4
- name: a gang that no size brings within the limit gets nothing
  pools: {default: {limits: {cpu: 11}}}
  types: {small: {cpu: 4, devices: {a: 1}}, large: {cpu: 8, devices: {a: 1}}}
  groups: {g: {min: 3}}
  says: its limits are reached
  makes: []
- name: the first member does not tie the others by affinity to a rack that cannot grow
  pools: {default: {labels: {rack: b}}}
  nodes: {a1: {labels: {rack: a}}}
  slices: [{node: a1, pool: a1, devices: [d0]}]
  groups: {g: {min: 3}}
  pods: {p: {<<: *three, labels: {app: x}, affinity: [{by: rack, of: {app: [x]}}]}}
  makes: [one b, one b, one b]
  bound: 3
- name: free room in the rack that can grow is used
  pools: {default: {labels: {rack: b}}}
  nodes: {a1: {labels: {rack: a}}, b1: {labels: {rack: b}}}
  slices: [{node: a1, pool: a1, devices: [d0]}, {node: b1, pool: b1, devices: [d0]}]
  groups: {g: {min: 3}}
  pods: {p: {<<: *three, labels: {app: x}, affinity: [{by: rack, of: {app: [x]}}]}}
  makes: [one b, one b]
  bound: 3
- name: members that need one host leave a small node alone
  types: {four: {devices: {a: 4}}}
  nodes: {a1: {labels: {kubernetes.io/hostname: a1}}}
  slices: [{node: a1, pool: a1, devices: [d0]}]
  groups: {g: {min: 3}}
  pods: {p: {<<: *three, labels: {app: x}, affinity: [{by: host, of: {app: [x]}}]}}
  makes: [four]
  bound: 3
- name: members that share a claim do not get it on a node that is too small for all
  types: {big: {cpu: 16, devices: {a: 1}}}
  nodes: {a1: {cpu: 2}}
  slices: [{node: a1, pool: a1, devices: [d0]}]
  groups: {g: {min: 3}}
  claims: {shared: [r]}
  pods: {p: {group: g, claims: [shared], count: 3}}
  makes: [big z1]
  bound: 3
- name: an early member gives back the only node that a later one can use
  nodes: {a1: {labels: {disk: fast}}}
  slices: [{node: a1, pool: a1, devices: [d0]}]
  groups: {g: {min: 2}}
  pods: {p: {group: g, wants: [r], cpu: 2}, q: {group: g, wants: [r], selector: {disk: fast}}}
  makes: [one]
  bound: 2
- name: a gang gets the small nodes where they are cheaper
  types: {one: {devices: {a: 1}}, four: {devices: {a: 4}, price: 5}}
  groups: {g: {min: 3}}
  makes: [one, one, one]
  bound: 3
- name: a gang gets as many nodes as its volumes need
  types: {small: {spec: {volumeAttachLimits: {csi: 2}}}}
  groups: {g: {min: 3}}
  storageClasses: {std: {}}
  pvcs: {a: {}, b: {}, c: {}}
  pods: {p: {group: g, volumes: [a]}, q: {group: g, volumes: [b]}, r: {group: g, volumes: [c]}}
  makes: [small, small]
  bound: 3
