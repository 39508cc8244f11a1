# Partitionable devices: counters shared by the devices of a pool, and devices that say themselves where they are.
- name: four of eight
  slices: [{count: 2, counters: [[s, {m: 8Gi}]]}, {count: 2, devices: [{name: d1, draws: {s: {m: 4Gi}}}]}]
  gives: [[r0 d1]]
- name: with four of eight drawn the alternative that wants six cannot be had
  slices:
  - {count: 2, counters: [[s, {m: 8Gi}]]}
  - {count: 2, devices: [{name: used, draws: {s: {m: 4Gi}}}, {name: six, is: {m: 6}, draws: {s: {m: 6Gi}}}, {name: four, is: {m: 4}, draws: {s: {m: 4Gi}}}]}
  taken: [a/n1/used]
  claims: [[{name: r0, first: [{name: x, where: ['device.attributes["a"].m == 6']}, {name: y, where: ['device.attributes["a"].m == 4']}]}]]
  gives: [[r0/y four]]
- name: four and four of eight, six is passed over
  slices:
  - {count: 2, counters: [[s, {m: 8Gi}]]}
  - {count: 2, devices: [{name: d1, draws: {s: {m: 4Gi}}}, {name: d2, draws: {s: {m: 6Gi}}}, {name: d3, draws: {s: {m: 4Gi}}}]}
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d1, r0 d3]]
- name: of two sets the smaller one decides
  slices:
  - {count: 2, counters: [[mem, {m: 18Gi}], [cpu, {c: 8}]]}
  - count: 2
    devices:
    - {name: d1, draws: {mem: {m: 4Gi}, cpu: {c: 6}}}
    - {name: d2, draws: {mem: {m: 4Gi}, cpu: {c: 4}}}
    - {name: d3, draws: {mem: {m: 4Gi}, cpu: {c: 4}}}
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d2, r0 d3]]
- name: two counters of two sets, and a choice that is given back
  slices:
  - {count: 2, counters: [[s, {m: 8Gi, c: 8}], [t, {m: 8Gi, c: 8}]]}
  - count: 2
    devices:
    - {name: d1, draws: {s: {m: 4Gi, c: 6}, t: {m: 4Gi, c: 6}}}
    - {name: d2, draws: {s: {m: 4Gi, c: 4}, t: {m: 4Gi, c: 4}}}
    - {name: d3, draws: {s: {m: 4Gi, c: 4}, t: {m: 4Gi, c: 4}}}
  claims: [[r0, r1]]
  gives: [[r0 d2, r1 d3]]
- name: an exhausted pool leaves the other one
  slices:
  - {pool: p1, count: 2, counters: [[s, {m: 8Gi}]]}
  - {pool: p1, count: 2, devices: [{name: d1, draws: {s: {m: 8Gi}}}, {name: d2, draws: {s: {m: 4Gi}}}]}
  - {pool: p2, count: 2, counters: [[s, {m: 8Gi}]]}
  - {pool: p2, count: 2, devices: [{name: d3, draws: {s: {m: 4Gi}}}, {name: d4, draws: {s: {m: 4Gi}}}]}
  taken: [a/p1/d1]
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d3, r0 d4]]
- name: a counter that nobody names does no harm
  slices:
  - {count: 2, counters: [[s, {m: 8Gi, other: 0}]]}
  - {count: 2, devices: [{name: d1, draws: {s: {m: 5Gi}}}, {name: d2, draws: {s: {m: 4Gi}}}, {name: d3, draws: {s: {m: 4Gi}}}]}
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d2, r0 d3]]
- name: sixteen of eighteen are drawn, four do not fit
  slices:
  - {count: 2, counters: [[s, {m: 18Gi}]]}
  - {count: 2, devices: [{name: d1, draws: {s: {m: 16Gi}}}, {name: d2, draws: {s: {m: 4Gi}}}]}
  taken: [a/n1/d1]
  says: needs 1 matching free device (at most 0 free; 1 matching device out of shared counters)
- name: twenty of eighteen are drawn, and that is no error
  slices:
  - {count: 2, counters: [[s, {m: 18Gi}]]}
  - {count: 2, devices: [{name: d1, draws: {s: {m: 20Gi}}}, {name: d2, draws: {s: {m: 4Gi}}}]}
  taken: [a/n1/d1]
  says: needs 1 matching free device (at most 0 free; 1 matching device out of shared counters)
- name: partitions are left out while the feature is off
  features: {DRAPartitionableDevices: false}
  slices: [{count: 2, counters: [[s, {m: 8Gi}]]}, {count: 2, devices: [{name: d1, draws: {s: {m: 4Gi}}}]}]
  says: 1 matching device left out, feature DRAPartitionableDevices is off
- name: a plain device is had while the feature is off
  features: {DRAPartitionableDevices: false}
  slices: [{count: 2, counters: [[s, {m: 8Gi}]]}, {count: 2, devices: [{name: d1, draws: {s: {m: 4Gi}}}, d2]}]
  gives: [[r0 d2]]
- name: devices that say where they are, while the feature is off
  features: {DRAPartitionableDevices: false}
  slices: [{node: each, pool: p, devices: [{name: d1, node: n1}]}]
  says: no device matches
- name: a device says that it is on this node
  slices: [{node: each, pool: p, devices: [{name: d1, node: n2}, {name: d2, node: n1}]}]
  gives: [[r0 d2]]
  reach: [{nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}]
- name: a device says that it is in a zone
  slices: [{node: each, pool: p, devices: [{name: d1, node: {zone: z1}}]}]
  gives: [[r0 d1]]
  reach: [{nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [z1]}]}]}]
- name: devices of a zone, of the node, of all nodes and of another pool
  slices:
  - {node: each, pool: p, devices: [{name: d1, node: {zone: z1}}, {name: d2, node: n1}, {name: d3, node: all}]}
  - {pool: q, devices: [d4]}
  claims: [[{name: r0, count: 4}]]
  gives: [[r0 d1, r0 d2, r0 d3, r0 d4]]
  reach: [{nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}]
- name: the special partition is left for the request that wants it
  slices:
  - {count: 2, counters: [[s, {m: 8Gi}]]}
  - count: 2
    devices:
    - {name: d1, is: {special: true}, draws: {s: {m: 2Gi}}}
    - {name: d2, draws: {s: {m: 2Gi}}}
    - {name: d3, draws: {s: {m: 2Gi}}}
  claims: [[{name: r0, count: 2}, {name: r1, where: ['device.attributes["a"].special']}]]
  gives: [[r0 d2, r0 d3, r1 d1]]
- name: one set in two slices makes the pool invalid
  slices:
  - {count: 3, counters: [[s, {m: 8Gi}]]}
  - {count: 3, counters: [[s, {m: 8Gi}]]}
  - {count: 3, devices: [{name: d1, draws: {s: {m: 4Gi}}}]}
  says: it has two counter sets called s
- name: a set that does not exist makes the pool invalid
  slices: [{count: 2, counters: [[s, {m: 8Gi}]]}, {count: 2, devices: [{name: d1, draws: {t: {m: 4Gi}}}]}]
  says: a device names counter set t, which the pool does not have
- name: a counter that does not exist makes the pool invalid
  slices: [{count: 2, counters: [[s, {m: 8Gi}]]}, {count: 2, devices: [{name: d1, draws: {s: {c: 4}}}]}]
  says: a device names counter c of counter set s, which the pool does not have
- name: a set of another pool makes the pool invalid
  slices: [{pool: p1, counters: [[s, {m: 8Gi}]]}, {pool: p2, devices: [{name: d1, draws: {s: {m: 4Gi}}}]}]
  says: pool a/p2
- name: a negative draw makes the pool invalid
  slices: [{count: 2, counters: [[s, {m: 8Gi}]]}, {count: 2, devices: [{name: d1, draws: {s: {m: -4Gi}}}]}]
  says: device d1 draws a negative amount from a counter
- name: what a device of another node draws counts here
  slices:
  - {pool: p, node: all, count: 2, counters: [[s, {m: 8Gi}]]}
  - pool: p
    node: each
    count: 2
    devices: [{name: far, node: n2, draws: {s: {m: 4Gi}}}, {name: big, node: n1, draws: {s: {m: 8Gi}}}, {name: small, node: n1, draws: {s: {m: 4Gi}}}]
  taken: [a/p/far]
  gives: [[r0 small]]
- name: counters published on another node count here
  node: n2
  slices:
  - {pool: p, node: n1, count: 2, counters: [[s, {m: 8Gi}]]}
  - {pool: p, node: n2, count: 2, devices: [{name: used, draws: {s: {m: 4Gi}}}, {name: big, draws: {s: {m: 8Gi}}}, {name: small, draws: {s: {m: 4Gi}}}]}
  taken: [a/p/used]
  gives: [[r0 small]]
- name: a mistake in a slice of another node makes the pool invalid
  slices:
  - {pool: p, count: 3, counters: [[s, {m: 8Gi}]]}
  - {pool: p, count: 3, devices: [{name: d1, draws: {s: {m: 4Gi}}}]}
  - {pool: p, node: n2, count: 3, devices: [{name: d2, draws: {t: {m: 4Gi}}}]}
  says: a device names counter set t
- name: shared partitions draw once each, and give their own capacity
  slices:
  - {count: 2, counters: [[s, {m: 8Gi}]]}
  - count: 2
    devices:
    - {name: d1, shared: true, has: {m: 4Gi}, draws: {s: {m: 4Gi}}}
    - {name: d2, shared: true, has: {m: 4Gi}, draws: {s: {m: 4Gi}}}
  claims: [[{name: r0, takes: {m: 3Gi}}, {name: r1, takes: {m: 3Gi}}, {name: r2, takes: {m: 1Gi}}]]
  gives: [[r0 d1 shared m=3Gi, r1 d2 shared m=3Gi, r2 d1 shared m=1Gi]]
- name: a shared device in use has drawn, so a partition of the same device is refused (A23)
  slices:
  - {count: 2, counters: [[s, {m: 8Gi}]]}
  - {count: 2, devices: [{name: gpu, shared: true, draws: {s: {m: 8Gi}}}, {name: mig, is: {part: true}, draws: {s: {m: 1Gi}}}]}
  taken: [{device: a/n1/gpu, takes: {}}]
  claims: [[{name: r0, where: ['has(device.attributes["a"].part)']}]]
  says: needs 1 matching free device (at most 0 free; 1 matching device out of shared counters)
- name: a shared device in use draws nothing more for another share (X29)
  slices:
  - {count: 2, counters: [[s, {m: 8Gi}]]}
  - {count: 2, devices: [{name: gpu, shared: true, has: {m: 8Gi}, draws: {s: {m: 8Gi}}}]}
  taken: [{device: a/n1/gpu, takes: {m: 2Gi}}]
  claims: [[{name: r0, takes: {m: 2Gi}}]]
  gives: [[r0 gpu shared m=2Gi]]
- name: two drivers with pools of one name have counters of their own (P1)
  slices:
  - {pool: p, count: 2, counters: [[s, {m: 1}]]}
  - {pool: p, count: 2, devices: [{name: d1, draws: {s: {m: 1}}}, {name: d2, draws: {s: {m: 1}}}]}
  - {driver: b, pool: p, count: 2, counters: [[s, {m: 8}]]}
  - {driver: b, pool: p, count: 2, devices: [{name: d1, draws: {s: {m: 1}}}]}
  claims: [[{name: r0, count: 2}]]
  says: needs 2 of the shared counter m at least (1 is left)
- name: a fitting device is had though another driver's pool of that name is exhausted (P1c)
  slices:
  - {pool: p, count: 2, counters: [[s, {m: 8}]]}
  - {pool: p, count: 2, devices: [{name: d1, draws: {s: {m: 8}}}]}
  - {driver: b, pool: p, count: 2, counters: [[s, {m: 1}]]}
  - {driver: b, pool: p, count: 2, devices: [{name: d1, draws: {s: {m: 1}}}]}
  taken: [b/p/d1]
  gives: [[r0 d1]]
- name: a partition that breaks a constraint leaves its counters (P2)
  slices:
  - {count: 2, counters: [[s, {m: 8}]]}
  - count: 2
    devices:
    - {name: d1, is: {n: 1}, draws: {s: {m: 4}}}
    - {name: d2, is: {n: 2}, draws: {s: {m: 4}}}
    - {name: d3, is: {n: 2}, draws: {s: {m: 4}}}
  claims: [{requests: [r0, r1], match: [[a/n, []]]}]
  gives: [[r0 d2, r1 d3]]
- name: a shared partition that is given back leaves its counters (P7)
  slices:
  - {count: 2, counters: [[s, {m: 4}]]}
  - count: 2
    devices:
    - {name: d1, shared: true, is: {n: 1}, draws: {s: {m: 4}}}
    - {name: d2, shared: true, is: {n: 2}, draws: {s: {m: 2}}}
    - {name: d3, shared: true, is: {n: 2, only: true}, draws: {s: {m: 2}}}
  claims: [{requests: [r0, {name: r1, where: ['has(device.attributes["a"].only)']}], match: [[a/n, []]]}]
  gives: [[r0 d2 shared, r1 d3 shared]]
- name: a taken device that is not published any more closes the counters of its pool
  slices: [{count: 2, counters: [[s, {m: 8}]]}, {count: 2, devices: [{name: d1, draws: {s: {m: 1}}}, {name: plain, is: {p: 1}}]}]
  taken: [a/n1/gone]
  claims: [[{name: r0, count: 2}]]
  says: 'pool a/n1 cannot allocate devices that consume counters: device gone is taken but no longer published'
- name: with the counters of a pool closed its plain devices are still had
  slices: [{count: 2, counters: [[s, {m: 8}]]}, {count: 2, devices: [{name: d1, draws: {s: {m: 1}}}, {name: plain}]}]
  taken: [a/n1/gone]
  gives: [[r0 plain]]
- name: a counter of zero that nobody draws from exhausts nothing (X4)
  slices: [{count: 2, counters: [[s, {m: 8, z: 0}]]}, {count: 2, devices: [{name: d1, draws: {s: {m: 4, z: 0}}}, {name: d2, draws: {s: {m: 4}}}]}]
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d1, r0 d2]]
- name: two whole devices of two sets, each drawn to the last (X4)
  slices:
  - {count: 2, counters: [[s0, {m: 8}], [s1, {m: 8}]]}
  - {count: 2, devices: [{name: d1, draws: {s0: {m: 8}}}, {name: d2, draws: {s1: {m: 8}}}]}
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d1, r0 d2]]
- name: halves are exact (X12)
  slices: [{count: 2, counters: [[s, {c: 1}]]}, {count: 2, devices: [{name: d1, draws: {s: {c: 500m}}}, {name: d2, draws: {s: {c: 500m}}}]}]
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d1, r0 d2]]
