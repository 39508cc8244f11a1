# The gang and topology tables of KAI (AG, T, X), kube-scheduler (U), Kueue (V) and Volcano (W).
# Words: test_gang_cases.py. `differs` says why our answer is not theirs.
AG1 AG2 a gang on one node: {fleet: "2", g: {min: 2}, pods: 2x1, to: [0, 0]}
AG3 a gang on two nodes: {fleet: 1 1, g: {min: 2}, pods: 2x1, to: [0, 1]}
AG4 U27 half a gang is none: {fleet: "2", g: {min: 2}, pods: 2x2, says: room for 1 of 2 pods like p-00}
AG7 the surplus follows: {fleet: "2", g: {min: 1}, pods: 2x1, to: [0, 0]}
AG8 U26 the surplus waits: {fleet: "1", g: {min: 1}, pods: 3x1, to: [0]}
AG10 a running gang grows: {fleet: "2", g: {min: 1}, running: [0], pods: 1x1, to: [0]}
AG11 a running gang grows as far as it fits: {fleet: "2", g: {min: 1}, running: [0], pods: 2x1, to: [0]}
AG14 two subgroups: {fleet: "2", g: &two {subgroups: {a: {min: 1}, b: {min: 1}}}, pods: {a: 1x1 a, b: 1x1 b}, to: [0, 0]}
AG15 every minimum before any surplus: {fleet: "2", g: *two, pods: {a: 2x1 a, b: 2x1 b}, to: {a: [0], b: [0]}}
T1 the rack with room: {fleet: "1:r1 1:r1 1:r2 1:r2", busy: [0], g: &rack2 {min: 2, required: rack}, pods: 2x1, to: [2, 3]}
T2 a rack is out by node affinity:
  {fleet: "1:r1 1:r1 1:r2 1:r2", g: *rack2, pods: {p: {are: 2x1, needs: {t/rack: [r2]}}}, to: [2, 3]}
T3 the inner level:
  {levels: rack/spine, fleet: "2:r1/s1 2:r1/s2", busy: [0], g: {min: 2, required: spine}, pods: 2x1, to: [1, 1]}
T4 the outer level: &spines
  levels: rack/spine
  fleet: 2:r1/s1 2:r1/s2 2:r2/s1 2:r2/s2
  busy: [0]
  g: &rack4 {min: 4, required: rack}
  pods: 4x1
  to: [2, 2, 3, 3]
T5 nodes are packed within the domain: {levels: rack/spine, fleet: "2:r1/s1 2:r1/s2", busy: [0], g: *rack2, pods: 2x1, to: [0, 1]}
T6 V8 no rack is large enough: {<<: *spines, busy: [0, 2], to: [], says: "t/rack that comes closest (r1), there is room for 3 of 4"}
T7 a preferred rack: {fleet: "2:r1 2:r2", busy: [0], g: {min: 2, preferred: rack}, pods: 2x1, to: [1, 1]}
T8 W26 a preference gives way: {fleet: "2:r1 2:r2", busy: [0, 1], g: {min: 2, preferred: rack}, pods: 2x1, to: [0, 1]}
T9 it gives way up to the required level:
  {<<: *spines, busy: [0, 0, 1, 2, 3], g: {min: 2, required: rack, preferred: spine}, pods: 2x1, to: [2, 3]}
T10 racks of subgroups in the zone of the group:
  levels: zone/rack
  fleet: 2:z1/r1 2:z1/r2 2:z2/r3 2:z2/r4
  busy: [0, 0]
  g: {required: zone, subgroups: {a: {min: 1, required: rack}, b: {min: 1, required: rack}}}
  pods: {a: 1x2 a, b: 1x2 b}
  to: [2, 3]
T11 three levels of constraints:
  levels: zone/spine/rack
  fleet: 2:z1/s1/r1 2:z1/s1/r2 2:z1/s2/r3 2:z1/s2/r4 2:z2/s3/r5 2:z2/s3/r6 2:z2/s4/r7 2:z2/s4/r8
  busy: [0, 0]
  g:
    required: zone
    subgroups: {ab: {required: spine}, a: &leaf {parent: ab, min: 1, required: rack}, b: *leaf, c: {min: 2}}
  pods: {a: 1x2 a, b: 1x2 b, c: 2x2 c}
  to: {a: [4], b: [5], c: [6, 7]}
T12 the surplus stays in the rack: {fleet: "10:r1 10:r2", busy: [1], g: {min: 1, required: rack}, pods: 2x1, to: [1, 1]}
T13 preferred zone and racks: &zones
  levels: zone/rack
  fleet: 4:z1/r1 4:z1/r2 4:z2/r3 4:z2/r4
  busy: [0]
  g: {preferred: zone, subgroups: &near {a: {min: 2, preferred: rack}, b: {min: 2, preferred: rack}}}
  pods: {a: 2x2 a, b: 2x2 b}
  to: {a: [2, 2], b: [3, 3]}
T14 required racks in a preferred zone: {<<: *zones, g: {preferred: zone, subgroups: {a: *rack2, b: *rack2}}}
T16 as few spines as possible:
  levels: rack/spine
  fleet: 1:r1/s1 1:r1/s2 1:r1/s3 1:r1/s4 1:r1/s1 1:r1/s2 1:r1/s3 1:r1/s4
  g: {min: 3, required: rack, preferred: spine}
  pods: 3x1
  to: [0, 1, 4]
  differs: Of equal domains the first by name is taken, not the last.
T17 a rack for each subgroup: {fleet: "2:r1 2:r2", g: {subgroups: *near}, pods: {a: 2x1 a, b: 2x1 b}, to: {a: [0, 0], b: [1, 1]}}
T18 the fullest outer domain first:
  levels: zone/spine/rack
  fleet: 1:z1/s1/r1 1:z1/s1/r2 1:z1/s1/r3 1:z1/s2/r4 1:z1/s2/r4
  g: {preferred: rack}
  pods: 1x1
  to: [3]
T19 the zone if no rack will do:
  {levels: zone/rack, fleet: "2:z1/r1 2:z1/r2 2:z2/r3", g: {min: 3, required: zone, preferred: rack}, pods: 3x1, to: [0, 0, 1]}
T20 the rack in use: {fleet: "3:r1 3:r2", busy: [1], g: *rack2, pods: 2x1, to: [1, 1]}
T21 room is counted by node: {fleet: "1:r1 1:r1 2:r2", g: *rack2, pods: 2x2, says: "(r2), there is room for 1 of 2"}
T22 a level between preferred and required:
  levels: region/zone/rack
  fleet: 2:west/a/r1 2:west/b/r3 2:west/a/r2 2:east/a/r4
  g: {min: 4, required: region, preferred: rack}
  pods: 4x1
  to: [0, 0, 2, 2]
T26 many small racks: {fleet: "2:r1 2:r2 2:r3 2:r4", g: *rack4, pods: 4x1, says: room for 2 of 4}
U22 too few pods: {fleet: "8", g: {min: 3}, pods: 2x1, says: "waits for pods: it needs 3"}
U23 no group: {fleet: "8", g: {}, pods: {p: {group: other}}, says: PodGroup default/other does not exist}
U29 a member of another scheduler:
  fleet: "8"
  g: {min: 2}
  pods: {a: {}, b: {scheduler: other}}
  says: waits for pods
  differs: It is no error. The pod counts once the other scheduler has bound it.
U30 V15 a node without the label: {fleet: "8 2:r1 3:r2", g: {min: 3, required: rack}, pods: 3x1, to: [2, 2, 2]}
U31 a running member pins the rack:
  {fleet: "1:r1 8:r2", g: *rack2, running: [0], pods: 1x1, says: "that its running pods are in (r1), no node takes pod p-00"}
U31 members in two racks:
  {fleet: "1:r1 3:r2 1:r3", g: *rack2, running: [0, 1], pods: 1x1, to: [1], differs: "Either rack will do, as in KAI."}
U32 the rack that holds the surplus: {fleet: "3:r1 5:r2", g: {min: 3, required: rack}, pods: 5x1, to: [1, 1, 1, 1, 1]}
V1 best fit: {fleet: "3:a 3:b 2:c 1:d", g: {min: 7, preferred: rack}, pods: 7x1, counts: [3, 3, 0, 1]}
V2 two racks: &balanced
  levels: block/rack
  fleet: 15:b1/r1 15:b2/r1
  g: {min: 25, preferred: rack}
  pods: 25x1
  counts: [15, 10]
  differs: Balanced placement, an alpha gate of Kueue, is not offered. Best fit keeps larger pieces free.
V3 three racks: {<<: *balanced, fleet: "15:b/r1 13:b/r2 10:b/r3", g: {min: 23, preferred: rack}, pods: 23x1, counts: [15, 0, 8]}
V4 one rack if it suffices:
  {<<: *balanced, fleet: &four "20:a/r1 10:a/r2 15:b/r1 15:b/r2", g: {min: 20, preferred: rack}, pods: 20x1, counts: [20, 0, 0, 0]}
V4 else one block: {<<: *balanced, fleet: *four, g: {min: 22, preferred: rack}, pods: 22x1, counts: [20, 2, 0, 0]}
V5 equal blocks:
  {<<: *balanced, fleet: "10:a/r1 5:a/r2 5:b/r1 5:b/r2 5:b/r3", g: {min: 15, preferred: rack}, pods: 15x1, counts: [10, 5, 0, 0, 0]}
V6 one block before two: {<<: *balanced, fleet: "15:a/r1 15:b/r1 15:c/r1 15:c/r2", counts: [0, 0, 15, 10]}
V7 slices of five: &slices
  fleet: 15:r1 10:r2
  g: {subgroups: {a: &five {min: 5, required: rack}, b: *five, c: *five, d: *five, e: *five}}
  pods: {a: 5x1 a, b: 5x1 b, c: 5x1 c, d: 5x1 d, e: 5x1 e}
  counts: [15, 10]
  differs: Slices are subgroups, so the number of pods need not be divisible.
V7 slices are not split: {<<: *slices, fleet: "14:r1 14:r2", counts: [0, 0], says: room for 4 of 5 subgroups that need 5 pods}
V9 fewest racks in the block:
  levels: block/rack
  fleet: 1:b/r1 1:b/r2 2:b/r3 3:b/r4
  g: {min: 5, required: block, preferred: rack}
  pods: 5x1
  counts: [0, 0, 2, 3]
  differs: This takes a preferred level. Without one, node scores decide, as in KAI.
V10 leader and workers: &leader
  fleet: 7:r1 8:r2
  g: {required: rack, subgroups: {a: {min: 1}, b: {min: 7}}}
  pods: {a: {are: 1x1 a, cpu: 2}, b: 7x1 b}
  counts: [0, 8]
V10 no room for the leader: {<<: *leader, fleet: "7:r1", counts: [0], says: room for 6 of 7}
V11 V12 a replacement stays in the rack:
  fleet: 1:rack-1 1:rack-10 2:rack-1
  g: *rack2
  running: [0]
  pods: 1x1
  to: [2]
  differs: Any number of pods is replaced. A gang is evicted only when it has become stale.
V13 foreign and terminating pods take room:
  fleet: 2:r1 3:r2
  world: {pods: {f: {runs: n0, cpu: 32, scheduler: other}, t: {runs: n0, cpu: 31, deleting: true}}}
  g: *rack2
  pods: 2x1
  to: [1, 1]
V14 closed nodes have no room:
  world:
    nodes:
      n0: {labels: {t/rack: r0}, closed: true}
      n1: {labels: {t/rack: r1}, taints: ["a=b:NoSchedule"]}
      n2: {labels: {t/rack: r2}, taints: ["c=d:NoSchedule"]}
  g: *rack2
  pods: {p: {count: 2, tolerates: ["c=d:NoSchedule"]}}
  to: [2, 2]
V16 pods without requests take a slot:
  world: {nodes: {n0: {labels: {t/rack: r0}, has: {pods: 1}}}}
  g: *rack2
  pods: {p: {count: 2, cpu: 0}}
  says: limited by pods
W25 the first tier is too small: &tiers
  {levels: block/rack, fleet: "2:b/r1 2:b/r1 2:b/r2", g: {min: 3, required: rack}, pods: 3x2}
W25 the second tier holds it: {<<: *tiers, g: {min: 3, required: block}, to: [0, 1, 2]}
W27 one subgroup of two:
  {fleet: "2:r1 1:r2 1:r3", g: {minGroups: 1, subgroups: {a: *rack2, b: *rack2}}, pods: {a: 2x1 a, b: 2x1 b}, to: {a: [0, 0]}}
