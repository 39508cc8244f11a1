plugin: PodTopologySpread
anchors:
- &web {web: "1"}
- &db {db: "1"}
- &both {web: "1", db: "1"}
- &service {apiVersion: v1, kind: Service, metadata: {name: web, namespace: default}, spec: {selector: *web}}
- &zone {by: zone, of: *web, soft: true}
- &host {by: host, of: *web, soft: true}
base:
  nodes:
    a: {labels: {zone: z1, disk: ssd}}
    b: {labels: {zone: z1, disk: ssd}}
    x: {labels: {zone: z2, disk: ssd}}
    y: {labels: {zone: z2}}
  pods: {web: {labels: *web, runs: {a: 2, b: 1, y: 3}}}
  pod: {labels: *web, spread: [*host]}
cases:
- line: [49, 50, 51]
  name: equal nodes and a single candidate get the full score
  nodes: {a: {}, b: {}}
  pods: {}
  scores: {a: 100, b: 100}
  then:
  - {pods: {web: {labels: *web, runs: {a: 1, b: 1}}}, scores: {a: 100, b: 100}}
  - {pods: {web: {runs: {a: 2}}}, nodes: {b: {closed: true}}, scores: {a: 100}}
- line: [52, 53, 54, 55]
  name: emptier hosts score higher, less so with a larger maxSkew
  scores: {a: 20, b: 60, x: 100, y: 0}
  then:
  - {pod: {spread: [{by: host, soft: true}]}, scores: {a: 100, b: 100, x: 100, y: 100}}
  - {pod: {spread: [{<<: *host, maxSkew: 2}]}, scores: {a: 33, b: 66, x: 100, y: 16}}
  - pods: {web: {runs: {a: 4, b: 3, x: 2, y: 1}}}
    pod: {spread: [{<<: *host, maxSkew: 3}]}
    scores: {a: 44, b: 66, x: 77, y: 100}
- line: 56
  name: the system's defaults spread a Service or a controller over hosts without zones
  nodes: {a: {}, b: {}, x: {}, y: {}}
  objects: {service: *service}
  pod: {labels: *web}
  scores: &by_default {a: 42, b: 71, x: 100, y: 28}
  then:
  - objects:
      service: null
      rs: &set {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: web, namespace: default}, spec: {selector: {matchLabels: *web}}}
      sts: {<<: *set, kind: StatefulSet}
      rc: {<<: *service, kind: ReplicationController}
    scores: &unscored {a: 0, b: 0, x: 0, y: 0}
  - pod: {metadata: {ownerReferences: [&owner {apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: web, controller: true}]}}
    scores: *by_default
  - {pod: {metadata: {ownerReferences: [{<<: *owner, kind: StatefulSet}]}}, scores: *by_default}
  - {pod: {metadata: {ownerReferences: [{<<: *owner, apiVersion: v1, kind: ReplicationController}]}}, scores: *by_default}
  - {pod: {metadata: {ownerReferences: [{<<: *owner, apiVersion: example.com/v1}]}}, scores: *unscored}
- name: an empty list turns the defaults off
  settings: {topologyArgs: {defaultConstraints: []}}
  objects: {service: *service}
  pod: {labels: *web}
  scores: *unscored
- line: [57, 58, 59]
  name: only feasible nodes with the key are scored, but pods of the others count for their zone
  pods: {web: {labels: *web, runs: {a: 4, b: 2, x: 1, y: 3}}}
  then:
  - {nodes: {y: {closed: true}}, scores: {a: 33, b: 83, x: 100}}
  - {pod: {spread: [*zone]}, scores: {a: 75, b: 75, x: 100}}
  - nodes: {a: {labels: {slot: a}}, x: {labels: {slot: x}}}
    pod: {spread: [{<<: *host, by: slot}]}
    scores: {a: 16, b: 0, x: 100}
- line: [60, 61]
  name: constraints add up
  pods: {web: {labels: *web, runs: {a: 2, b: 1, x: 2, y: 4}}, db: {labels: *db, runs: {a: 2, x: 1}}}
  pod: {labels: *both, spread: [*zone, *host]}
  then:
  - {nodes: {b: {closed: true}, y: {closed: true}}, scores: {a: 100, x: 63}}
  - {pods: {web: {runs: {y: 1}}}, pod: {spread: [*zone, {<<: *zone, of: *db}]}, scores: {a: 85, x: 100}}
- line: [62, 63, 64]
  name: each constraint has its own selector and weight
  pods: {web: {labels: *web, runs: {a: 1, b: 1, y: 1}}, db: {labels: *db, runs: {b: 1, y: 1}}}
  pod: {labels: *both, spread: [*zone, {<<: *host, of: *db}]}
  scores: {a: 60, b: 20, x: 100, y: 60}
  then:
  - {nodes: {y: {closed: true}}, scores: {a: 50, b: 25, x: 100}}
  - {nodes: {y: {closed: false}}, pods: {web: {runs: {a: null, b: null, y: 2}}}, scores: {a: 100, b: 60, x: 40, y: 0}}
- line: [65, 66]
  name: other namespaces and terminating pods do not count
  nodes: {a: {}, b: {}}
  pods: {far: {labels: *web, namespace: other, runs: a}, p: {labels: *web, runs: a}, web: {labels: *web, runs: {b: 2}}}
  scores: {a: 100, b: 33}
  then: [{pods: {p: {deleting: true}}, scores: {a: 100, b: 0}}]
- line: 67
  name: minDomains has no effect
  nodes: {a: {}, b: {}, c: {}}
  pods: {web: {labels: *web, runs: {a: 2, b: 2, c: 1}}}
  pod: {labels: *web, spread: [{<<: *host, maxSkew: 2, minDomains: 10}]}
  scores: {a: 75, b: 75, c: 100}
- line: [68, 69, 70, 71]
  name: the policies decide whether the pods of an infeasible node count
  pods: {web: {labels: *web, runs: {a: 1, y: 3}}}
  pod: {labels: *web, selector: {disk: ssd}, spread: [*zone]}
  scores: &without_y {a: 0, b: 0, x: 100}
  then:
  - {pod: {spread: [{<<: *zone, nodeAffinityPolicy: Ignore}]}, scores: &with_y {a: 100, b: 100, x: 25}}
  - {pod: {selector: null, needs: {disk: [ssd]}}, scores: *with_y}
  - {pod: {spread: [*zone]}, scores: *without_y}
  - {pod: {needs: null}, nodes: {y: {taints: ["team=ml:NoSchedule"]}}, scores: *with_y}
  - {pod: {spread: [{<<: *zone, nodeTaintsPolicy: Honor}]}, scores: *without_y}
- line: [72, 73]
  name: matchLabelKeys narrow the selector
  pods: {web: {labels: *web, runs: {a: 1}}, both: {labels: *both, runs: {b: 1, x: 1}}}
  pod: {labels: *both, spread: [{<<: *zone, of: {}, matchLabelKeys: [web]}, {<<: *host, of: {}, matchLabelKeys: [db]}]}
  scores: &narrowed {a: 60, b: 20, x: 60, y: 100}
  then: [{pod: {spread: [*zone, {<<: *host, matchLabelKeys: [db]}]}, scores: *narrowed}]
- name: a ReplicationController's label replaces the same label of a Service
  nodes: {a: {}, b: {}, x: {}, y: {}}
  objects:
    service: {<<: *service, spec: {selector: {web: debug}}}
    rc: {<<: *service, kind: ReplicationController}
  pod: {labels: {web: debug}, metadata: {ownerReferences: [{<<: *owner, apiVersion: v1, kind: ReplicationController}]}}
  scores: *by_default
