# Backtracking, proofs and bad input. Words: test_gang_cases.py.
an earlier member leaves its node to a later one:
  fleet: 0 0
  world:
    slices:
      - {pool: n0, node: n0, devices: [&fast {name: fast, is: {fast: true}}]}
      - {pool: n1, node: n1, devices: [&slow {name: slow, is: {fast: false}}]}
  g: {min: 2}
  pods: &picky {a: {wants: [r]}, b: {wants: [{name: r, where: ['device.attributes["a"].fast']}]}}
  to: {a: [1], b: [0]}
an earlier member leaves its device to a later one:
  {fleet: "0", world: {slices: [{node: n0, devices: [*fast, *slow]}]}, g: {min: 2}, pods: *picky, to: [0, 0]}
a member takes its second alternative:
  fleet: "0"
  world: {slices: [{node: n0, devices: [d0, d1, d2, d3]}]}
  g: {min: 3}
  pods: {p: {count: 3, wants: [{name: r, first: [{name: two, count: 2}, {name: one}]}]}}
  to: [0, 0, 0]
a member takes a smaller partition: &partitions
  fleet: "0"
  world:
    slices:
      - {node: n0, count: 2, counters: [[s, {m: 4}]]}
      - node: n0
        count: 2
        devices: [{name: whole, draws: {s: {m: 4}}}, {name: h0, draws: {s: {m: 2}}}, {name: h1, draws: {s: {m: 2}}}]
  g: {min: 2}
  pods: {p: {count: 2, wants: [r]}}
  to: [0, 0]
counters limit the room: {<<: *partitions, g: {min: 3}, pods: {p: {count: 3, wants: [r]}}, to: [], says: room for 2 of 3}
a share moves to another device:
  fleet: "0"
  world: {slices: [{node: n0, devices: [{name: big, shared: true, has: {m: 4}}, {name: small, shared: true, has: {m: 2}}]}]}
  g: {min: 2}
  pods: {a: {wants: [{name: r, takes: {m: 2}}]}, b: {wants: [{name: r, takes: {m: 4}}]}}
  to: [0, 0]
matching attributes limit the room:
  fleet: "0"
  world:
    slices: [{node: n0, devices: [{name: a, is: {numa: 0}}, {name: b, is: {numa: 0}}, {name: c, is: {numa: 0}}, {name: d, is: {numa: 1}}]}]
  g: {min: 2}
  pods: {p: {count: 2, wants: {requests: [{name: r, count: 2}], match: [[a/numa, []]]}}}
  says: "does not fit: there is room for 1 of 2 pods like p-00 (limited by devices of class a)"
a device that all nodes reach counts once:
  fleet: 0 0 0 0 0 0 0 0
  world: {slices: [{devices: [d0, d1, d2, d3]}]}
  g: {min: 5}
  pods: {p: {count: 5, wants: [r]}}
  says: its pods request 5 devices of class a, with 4 free
a shared claim goes where all its pods fit: &shared
  world:
    nodes: {n0: {cpu: 2}, n1: {cpu: 3}}
    slices: [{pool: n0, node: n0, devices: [d]}, {pool: n1, node: n1, devices: [d]}]
    claims: {c: [r]}
  g: {min: 3}
  pods: {p: {count: 3, claims: [c]}}
  to: [1, 1, 1]
a shared claim fits nowhere with all its pods: {<<: *shared, g: {min: 4}, pods: {p: {count: 4, claims: [c]}}, to: []}
a shared claim takes the device that reaches far enough:
  <<: *shared
  world:
    nodes: {n0: {cpu: 2, labels: {at: a}}, n1: {cpu: 1, labels: {at: b}}}
    slices: [{pool: a, node: {at: a}, devices: [d]}, {pool: b, node: {at: b}, devices: [d]}, {pool: c, devices: [d]}]
    claims: {c: [r]}
  to: [0, 0, 1]
a member waits for the one that it has affinity to:
  fleet: 1:r1 2:r2
  g: {min: 2}
  pods: {a: {are: 1x1, affinity: [{by: t/rack, of: {role: [b]}}]}, b: {are: 1x1, labels: {role: b}}}
  to: [1, 1]
anti-affinity limits the room:
  fleet: 8:r1 8:r1 8:r2
  g: {min: 3}
  pods: {p: {are: 3x1, labels: {app: x}, anti: [{by: t/rack, of: {app: [x]}}]}}
  says: room for 2 of 3 pods like p-00 (limited by anti-affinity by t/rack)
host ports limit the room: {fleet: 0 0, g: {min: 3}, pods: {p: {count: 3, ports: [80]}}, says: limited by host ports}
members share a local volume:
  world:
    nodes: {n0: {cpu: 1, labels: {at: a}}, n1: {cpu: 2, labels: {at: b}}}
    storageClasses: {std: {static: true}}
    pvs: {a: {at: {at: [a]}}, b: {at: {at: [b]}}}
    pvcs: {data: {}}
  g: {min: 2}
  pods: {p: {count: 2, volumes: [data]}}
  to: [1, 1]
the minimum does without a member that fits nowhere: {fleet: "2", g: {min: 2}, pods: {a: 1x3, b: 2x1}, to: {b: [0, 0]}}
a broken member that is not needed does not hide the lack of room:
  {fleet: "1", g: {min: 2}, pods: {a: {wants: [{name: r, class: missing}]}, b: 2x1}, says: "does not fit: there is room for 1 of 2"}
a broken member that is needed is named:
  {fleet: "2", g: {min: 3}, pods: {a: {wants: [{name: r, class: missing}]}, b: 2x1}, says: "cannot place pod a: "}
the minimum does without a gated member:
  {fleet: "2", g: {min: 2}, pods: {a: &gated {spec: {schedulingGates: [{name: x}]}}, b: 2x1}, to: {b: [0, 0]}}
a gated member holds up the minimum: {fleet: "2", g: {min: 3}, pods: {a: *gated, b: 2x1}, says: waits for pods}
a subgroup that cannot form gives way:
  {fleet: "3", g: {minGroups: 1, subgroups: {a: {min: 2}, b: {min: 2}}}, pods: {a: 2x2 a, b: 2x1 b}, to: {b: [0, 0]}}
a member that has succeeded counts:
  {fleet: "1", g: {min: 2}, pods: {done: {runs: n0, phase: Succeeded}, p: 1x1}, to: [0]}
a terminating member does not count:
  {fleet: "1", g: {min: 2}, pods: {going: {runs: n0, deleting: true}, p: 1x1}, says: waits for pods}
equally named racks of two blocks are two racks:
  {levels: block/rack, fleet: "1:a/r1 1:b/r1", g: {min: 2, required: rack}, pods: 2x1, says: "(a/r1), there is room for 1 of 2"}
a preference does not exclude unlabelled nodes: {fleet: "1:r1 1", g: {min: 2, preferred: rack}, pods: 2x1, to: [0, 1]}
a level without a Topology is a node label: {fleet: "1:r1 2:r2", g: {min: 2, required: t/rack, topology: ""}, pods: 2x1, to: [1, 1]}
the nodes say why a member fits nowhere:
  {fleet: 1 1, g: {min: 2}, pods: {p: {count: 2, cpu: 65}}, says: "0/2 nodes fit: on 2: Insufficient cpu"}
no node has the labels: {fleet: "8", g: {min: 2, required: rack}, pods: 2x1, says: has the topology labels that it requires (t/rack)}
a member waits while the domain of the others is unknown: &unlabelled
  fleet: "1 1:r2"
  g: {min: 2, required: rack}
  pods: {old: {are: 1x1, runs: n0}, p: 1x1}
  says: its members run on nodes that lack the topology labels that it requires (t/rack), such as n0
a surplus member waits while the domain of the others is unknown: {<<: *unlabelled, g: {min: 1, required: rack}}
a preference does not wait while the domain of the others is unknown:
  {fleet: "1 1:r2", g: {min: 2, preferred: rack}, pods: {old: {are: 1x1, runs: n0}, p: 1x1}, to: [1]}
one labelled member is enough while the domain of the others is unknown:
  {fleet: "1 1:r1 2:r2", g: {min: 3, required: rack}, pods: {a: {runs: n0}, b: {runs: n2}, p: 1x1}, to: [2]}
the Topology is missing: {fleet: "8", g: {required: rack, topology: x}, pods: 1x1, says: Topology x does not exist}
the level is unknown: {fleet: "8", g: {preferred: row}, pods: 1x1, says: has no level row}
the subgroup is unknown: {fleet: "8", g: {subgroups: {b: {min: 1}}}, pods: {a: 1x1 x, b: 1x1 b}, to: {b: [0]}, says: no subgroup "x"}
subgroups form a cycle: {fleet: "8", g: {subgroups: {a: {parent: b}, b: {parent: a}}}, pods: 1x1 a, says: form a cycle}
a parent is missing: {fleet: "8", g: {subgroups: {a: {parent: b}}}, pods: 1x1 a, says: its parent b does not exist}
the minimum exceeds the subgroups: {fleet: "8", g: {minGroups: 2, subgroups: {a: {}}}, pods: 1x1 a, says: minSubGroup is 2}
both minimums are set: {fleet: "8", g: {min: 1, minGroups: 0}, pods: 1x1, says: exclude each other}
the minimum is negative: {fleet: "8", g: {min: -1}, pods: 1x1, says: negative}
the minimum is huge: {fleet: "8", g: {min: 2147483647}, pods: 1x1, says: it needs 2147483647}
a group of another namespace cannot be joined: {fleet: "8", g: {namespace: other}, pods: 1x1, says: default/g does not exist}
