plugin: PodTopologySpread
anchors:
- &web {web: "1"}
- &db {db: "1"}
- &both {web: "1", db: "1"}
- &service {apiVersion: v1, kind: Service, metadata: {name: web, namespace: default}, spec: {selector: *web}}
- &zone {by: zone, of: *web}
- &host {by: host, of: *web}
- &all [a, b, x, y]
base:
  nodes:
    a: {labels: {zone: z1, disk: ssd}}
    b: {labels: {zone: z1, disk: ssd}}
    x: {labels: {zone: z2, disk: ssd}}
    y: {labels: {zone: z2}}
  pod: {labels: *web, spread: [*zone]}
cases:
- line: [1, 2]
  name: without pods every zone is open
  fits: *all
  then: [{pod: {labels: null}, fits: *all}]
- line: [3, 38]
  name: pods of other namespaces do not count
  pods: {far: {labels: *web, namespace: other, runs: {a: 2}}, web: {labels: *web, runs: {x: 1, y: 1}}}
  fits: [a, b]
  refuses: ["node(s) didn't match pod topology spread constraints", maxSkew 1, web=1]
- line: 4
  name: a missing selector counts nothing, and neither does an empty one
  pods: {web: {labels: *web, runs: {x: 1, y: 1}}}
  pod: {labels: *web, spread: [{by: zone}]}
  fits: *all
  then:
  - {pod: {spread: [{by: zone, of: {}}]}, fits: *all}
  - {pod: {spread: [{by: zone, of: {}, matchLabelKeys: [web, absent]}]}, fits: [a, b]}
  - {pod: {spread: [{by: zone, matchLabelKeys: [web]}]}, fits: *all}
- line: [5, 37]
  name: the emptiest zone sets the minimum, also one without pods
  pods: {web: {labels: *web, runs: {a: 3, x: 3}}}
  fits: *all
  then:
  - {pods: {web: {runs: {x: 2}}}, fits: [x, y]}
  - {nodes: {o: {labels: {zone: z3}}}, fits: [o]}
- line: 6
  name: a node without the key is refused, and its pods do not count
  pods: {web: {labels: *web, runs: {a: 1, b: 1, x: 1, y: 1}}}
  then: [{nodes: {b: {labels: {zone: null}}}, fits: [a], refuses: {b: missing required label, x: maxSkew}}]
- line: 7
  name: a key that no node has refuses all
  pod: {labels: *web, spread: [{by: rack, of: *web}]}
  fits: []
  refuses: "(missing required label): rack"
- line: [8, 9, 10, 11]
  name: maxSkew, self-match and node affinity decide which hosts are open
  pods: {web: {labels: *web, runs: {a: 2, b: 1, y: 3}}}
  pod: {labels: *web, spread: [*host]}
  fits: [x]
  then:
  - {pod: {spread: [{<<: *host, maxSkew: 2}]}, fits: [b, x]}
  - {pod: {labels: null, spread: [*host]}, fits: [b, x]}
  - {pod: {labels: *web, needs: {host: [a, y]}}, fits: [a, b, x]}
- line: 12
  name: a terminating pod does not count, and its removal changes nothing
  nodes: {a: {}, b: {}}
  pods: {old: {labels: *web, runs: a, deleting: true}, web: {labels: *web, runs: b}}
  pod: {labels: *web, spread: [*host]}
  fits: [a]
  then: [{pods: {old: null}, fits: [a]}]
- line: [13, 46]
  name: pods on excluded nodes do not count for their zone
  pods: {web: {labels: *web, runs: {y: 1}}}
  pod: {labels: *web, needs: {host: ["!b"]}, spread: [*zone]}
  fits: [a, b]
  then: [{pods: {web: {runs: {b: 2}}}, fits: [a, b]}]
- line: [14, 15]
  name: with fewer hosts than minDomains the minimum is zero
  nodes: {a: {}, b: {}, c: {}}
  pods: {web: {labels: *web, runs: {a: 2, b: 2, c: 1}}}
  pod: {labels: *web, spread: [{<<: *host, maxSkew: 2, minDomains: 4}]}
  fits: [c]
  then: [{pod: {spread: [{<<: *host, maxSkew: 2, minDomains: 2}]}, fits: [a, b, c]}]
- line: [16, 17]
  name: with fewer zones than minDomains the minimum is zero
  pods: {web: {labels: *web, runs: {a: 2, x: 1}}}
  pod: {labels: *web, spread: [{<<: *zone, maxSkew: 2, minDomains: 3}]}
  fits: [x, y]
  then: [{pod: {spread: [{<<: *zone, maxSkew: 2, minDomains: 1}]}, fits: *all}]
- line: [18, 19, 20, 21, 31]
  name: nodeAffinityPolicy covers the node selector and required affinity
  pods: &all_but_x {web: {labels: *web, runs: {a: 1, b: 1, y: 1}}}
  pod: {labels: *web, selector: {disk: ssd}, spread: [*host]}
  fits: [x, y]
  then:
  - {pod: {spread: [&any_host {<<: *host, nodeAffinityPolicy: Ignore}]}, fits: [x]}
  - {pod: {selector: null, needs: {disk: [ssd]}}, fits: [x]}
  - {pod: {spread: [*host]}, fits: [x, y]}
  - {pod: {spread: [*zone, *any_host]}, fits: [x]}
- line: [22, 23, 32, 33, 34]
  name: each constraint has its own policies
  pods: *all_but_x
  pod: {labels: *web, spread: [{<<: *host, nodeTaintsPolicy: Honor}]}
  fits: [x]
  then:
  - {nodes: {y: {taints: ["team=ml:NoSchedule"]}}, fits: [x, y]}
  - {pod: {spread: [*host]}, fits: [x]}
  - {pod: {spread: [&untainted {<<: *zone, nodeTaintsPolicy: Honor}, *host]}, fits: [x]}
  - nodes: {b: {labels: {disk: null}}, y: {labels: {disk: ssd}}}
    pod: {selector: {disk: ssd}, spread: [*zone, *host]}
    fits: [b, x]
  - {pod: {spread: [*untainted, *any_host]}, fits: [x]}
- line: [24, 25, 48]
  name: a node must pass both constraints
  pods: {web: {labels: *web, runs: {a: 2, b: 1, y: 3}}}
  pod: {labels: *web, spread: [*zone, *host]}
  fits: [x]
  then:
  - {pods: {web: {runs: {y: 4}}}, fits: []}
  - {pods: {web: {runs: {b: null}}}, fits: [b]}
- line: [26, 27, 28, 29]
  name: each constraint has its own selector
  pods: {web: {labels: *web, runs: {a: 1}}, db: {labels: *db, runs: {y: 1}}}
  pod: {labels: *both, spread: [*zone, {by: host, of: *db}]}
  fits: [x]
  then:
  - {pods: {db: {runs: {x: 1}}}, fits: []}
  - {pod: {labels: {web: null}}, fits: [a, b]}
  - {pod: {labels: *both}, pods: {web: {runs: {a: 2, y: 3}}, db: {runs: {a: 1, x: null}}}, fits: [b]}
- line: 30
  name: only nodes with all keys count
  pods: {web: {labels: *web, runs: {a: 1, x: 1, y: 1}}}
  pod: {labels: *web, spread: [*zone, {by: slot, of: *web}]}
  then:
  - nodes: {a: {labels: {slot: a}}, b: {labels: {slot: b}}, y: {labels: {slot: d}}}
    fits: [b]
    refuses: {x: missing required label, y: by slot}
- line: [35, 36]
  name: two constraints on one key are counted apart
  pods: {web: {labels: *web, runs: {a: 3, x: 3}}, db: {labels: *db, runs: {a: 2, x: 1}}}
  pod: {labels: *both, spread: [*zone, {by: zone, of: *db}]}
  fits: [x, y]
  then: [{pods: {web: {runs: {x: 4}}}, fits: []}]
- line: 39
  name: soft constraints do not filter
  pods: {web: {labels: *web, runs: {a: 2, x: 1}}}
  pod: {labels: *web, spread: [*zone, {<<: *host, soft: true}, {by: rack, of: *web, soft: true}]}
  fits: [x, y]
- line: [40, 41, 42]
  name: hard defaults apply to pods of a Service that have no constraints
  settings: &hard_defaults
    topologyArgs:
      defaultConstraints:
      - {topologyKey: kubernetes.io/hostname, maxSkew: 3, whenUnsatisfiable: DoNotSchedule}
      - {topologyKey: topology.kubernetes.io/zone, maxSkew: 5, whenUnsatisfiable: DoNotSchedule}
      - {topologyKey: rack, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}
  objects: {service: *service}
  pods: {web: {labels: *web, runs: {a: 3}}}
  pod: {labels: *web}
  fits: [b, x, y]
  then:
  - {pods: {web: {runs: {b: 2}}}, fits: [x, y]}
  - {pod: {spread: [{by: disk, of: *web, soft: true}]}, skips: true}
  - {pod: {spread: null}, objects: {service: {spec: {selector: *db}}}, skips: true}
- line: 43
  name: the system's defaults do not filter
  objects: {service: *service}
  pod: {labels: *web}
  skips: true
- line: [44, 45, 47]
  name: only matching pods change the counts as they come and go
  pods: {web: {labels: *web, runs: {a: 2, x: 2}}}
  then:
  - {pods: {far: {labels: *web, namespace: other, runs: a}, db: {labels: *db, runs: a}}, fits: *all}
  - {pods: {web: {runs: {a: 3}}}, fits: [x, y]}
  - {pods: {db: null, far: null}, fits: [x, y]}
  - {pods: {web: {runs: {a: 1}}}, fits: [a, b]}
- line: [138, 139]
  name: only a change of the counted pods wakes
  nodes: &one_zone_left {a: {labels: {zone: z1}}, x: {labels: {zone: z2}, taints: ["team=ml:NoSchedule"]}}
  pods: &crowded {web: {labels: *web, runs: {a: 3}}}
  pod: {labels: *web, spread: [{by: zone, of: {web: {operator: Exists}}}]}
  then:
  - {pods: {far: {labels: *web, namespace: other, runs: x}, p: {runs: x}}, wakes: false}
  - {pods: {unbound: {labels: *web, spec: {schedulerName: other}}}, wakes: false}
  - {pods: {p: {labels: *web}}, wakes: true}
  - {pods: {p: {labels: {web: "2"}}}, wakes: false}
  - {pods: {p: {labels: null}}, wakes: true}
  - {pods: {q: {labels: *web, runs: x}}, wakes: true}
  - {pods: {web: {runs: {a: 2}}}, wakes: true}
  - {pods: {web: {deleting: true}}, wakes: true, chooses: a}
- line: [140, 141]
  name: changes of nodes and of the pod itself wake
  decidedOtherwise: Any change of a node's labels or taints, or of the pod, wakes it. Only the changed node is evaluated again.
  nodes: *one_zone_left
  pods: *crowded
  then:
  - {nodes: {x: {labels: {zone: z3}}}, wakes: true}
  - {nodes: {x: {taints: ["team=web:NoSchedule"]}}, wakes: true}
  - {pod: {tolerates: ["other"]}, wakes: true}
  - {pod: {labels: null}, wakes: true}
- name: the removal of the last node of the emptiest zone wakes
  nodes: *one_zone_left
  pods: *crowded
  then: [{nodes: {x: null}, wakes: true, chooses: a}]
- name: the removal of the Service behind hard defaults wakes
  settings: *hard_defaults
  objects: {service: *service}
  nodes: *one_zone_left
  pods: *crowded
  pod: {labels: *web}
  then: [{objects: {service: null}, wakes: true, chooses: a}]
