plugin: InterPodAffinity
anchors:
- &web {web: "1"}
- &db {db: "1"}
- &both {web: "1", db: "1"}
- &db_zone {by: zone, of: *db}
- &db_region {by: region, of: *db}
- &web_zone {by: zone, of: *web}
- &web_region {by: region, of: *web}
- &ml {matchLabels: {team: ml}}
base:
  namespaces: {default: {labels: {team: shop}}, lab: {labels: {team: ml}}}
  nodes:
    a: {labels: {region: r1, zone: z1}}
    b: {labels: {region: r1, zone: z2}}
    c: {labels: {region: r2, zone: z3}}
  pods: {db: {labels: *db, runs: a}}
  pod: {labels: *web}
cases:
- {line: 74, name: without terms the plugin is skipped, skips: true}
- line: [75, 76, 78, 96]
  name: affinity opens the domains of matching pods
  pod: {affinity: [{by: region, of: {db: ["1", "2"]}}]}
  fits: [a, b]
  refuses: ["node(s) didn't match pod affinity rules", "db in (1,2)", namespace default]
  then:
  - {pod: {labels: {db: "3"}, affinity: [{by: region, of: {db: ["!3", "!4"]}}]}, fits: [a, b]}
  - {pod: {affinity: [*web_region]}, fits: []}
- line: 77
  name: listed namespaces replace the pod's own
  pod: {affinity: [{<<: *db_zone, namespaces: [lab]}]}
  fits: []
  refuses: namespace lab
- line: [79, 80]
  name: all expressions of all terms must match
  pod: {affinity: [&exists {by: region, of: {db: {operator: Exists}, web: {operator: DoesNotExist}}}, *db_region]}
  fits: [a, b]
  then: [{pod: {affinity: [*exists, {by: region, of: {db: "2"}}]}, fits: []}]
- line: [81, 82, 83, 84]
  name: affinity and both directions of anti-affinity apply together
  pod: {labels: *web, affinity: [*db_region], anti: [{by: rack, of: *db}]}
  fits: [a, b]
  then:
  - {pods: {db: {anti: [*db_zone]}}, fits: [a, b]}
  - {pods: {db: {anti: [*web_zone]}}, fits: [b], refuses: {a: &existing "node(s) didn't satisfy existing pods anti-affinity rules"}}
  - {pod: {anti: [*db_zone]}, fits: [b], refuses: {a: &own "node(s) didn't match pod anti-affinity rules"}}
- line: 85
  name: a pod on an unknown node does not count
  pods: {db: {labels: *db, runs: d}}
  pod: {labels: *web, affinity: [{by: zone, of: {web: ["!1"]}}]}
  fits: []
  then: [{nodes: {d: {labels: {zone: z1}}}, fits: [a, d]}]
- line: [86, 87]
  name: a running pod keeps out a pod that has no terms
  pods: {db: {runs: a, anti: [*web_zone]}}
  fits: [b, c]
  refuses: *existing
  then: [{pods: {db: {anti: [{by: zone, of: {web: ["!1"]}}]}}, skips: true}]
- line: [88, 89, 90, 91]
  name: one matching term is enough, and the pod's own terms are named first
  pod: {labels: *web, anti: [*web_zone, *db_zone]}
  refuses: {a: *own}
  then:
  - {pods: {db: {anti: [*db_zone]}}, refuses: {a: *own}}
  - {pods: {db: {anti: [*db_zone, *web_zone]}}, refuses: {a: *own}}
  - {pod: {anti: [*db_zone, *web_zone]}, refuses: {a: *own}}
  - {pod: {anti: [*web_zone]}, refuses: {a: *existing}}
- line: 92
  name: a selector that cannot be parsed rejects the pod
  pod: {affinity: [{by: zone, of: {db: ["not a value"]}}]}
  rejects: [parsing pod, "podAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].labelSelector"]
- line: [93, 94, 95]
  name: a namespace selector follows the labels of namespaces
  pods: {db: {labels: *db, namespace: lab, runs: a}}
  pod: {affinity: [&db_of_ml {<<: *db_zone, namespaceSelector: *ml}]}
  fits: [a]
  then:
  - {namespaces: {lab: {labels: {team: hr}}}, fits: []}
  - {pod: {affinity: null, anti: [{<<: *db_zone, namespaceSelector: {}}]}, fits: [b, c]}
  - {pod: {anti: [*db_of_ml]}, fits: [a, b, c]}
  - {namespaces: {lab: {labels: {team: ml}}}, fits: [b, c]}
- line: [97, 98]
  name: the first pod of a self-affine group takes any node with the key
  pod: {labels: *both, affinity: [*db_zone, *web_zone]}
  fits: [a, b, c]
  then:
  - {nodes: {c: {labels: {zone: null}}}, fits: [a, b], refuses: missing required label}
  - {pods: {peer: {labels: *both, runs: c}}, fits: [a, b]}
  - {pod: {affinity: [*db_zone, *web_region]}, fits: []}
- line: [99, 100, 101, 102]
  name: anti-affinity closes the whole domain, within its namespace
  pod: {labels: *web, anti: [*db_region]}
  fits: [c]
  then:
  - {pod: {anti: [*db_zone, *db_region]}, fits: [c]}
  - {pods: {far: {labels: *db, namespace: lab, runs: c, anti: [*web_region]}}, fits: [c]}
- line: [103, 104, 107, 108]
  name: a key that no node has closes nothing
  pods: {db: {labels: *db, runs: a, anti: [&web_rack {by: rack, of: *web}]}}
  fits: [a, b, c]
  then:
  - {pods: {db: {anti: [*web_rack, *web_zone]}}, fits: [b, c]}
  - {pods: {db: {anti: [*web_region, *web_zone]}}, fits: [c]}
  - {pods: {db: {anti: null}}, pod: {anti: [&db_rack {by: rack, of: *db}]}, fits: [a, b, c]}
  - {pod: {anti: [*db_rack, *db_zone]}, fits: [b, c]}
  - {pod: {anti: [*db_region, *db_zone]}, fits: [c]}
- line: [105, 109]
  name: the terms of several running pods add up
  pods: {p: {runs: a, anti: [*web_zone]}, q: {runs: a, anti: [*db_region]}}
  pod: {labels: *both}
  fits: [c]
  then: [{pods: {q: null, r: {runs: b, anti: [*db_zone]}}, fits: [c], refuses: *existing}]
- line: [106, 110, 111]
  name: anti-affinity takes each term alone, affinity needs one pod for all
  pods: {db: {labels: *db, runs: a}, web: {labels: *web, runs: b}}
  pod: {anti: [*db_zone, *web_region]}
  fits: [c]
  then:
  - {pod: {anti: null, affinity: [*db_zone, *web_region]}, fits: []}
  - {pods: {db: {labels: *both}}, fits: [a]}
- line: 112
  name: the hostname is a label that two nodes can share
  pod: {affinity: [&db_host {by: host, of: *db}]}
  fits: [a]
  then:
  - {pod: {affinity: null, anti: [*db_host]}, fits: [b, c]}
  - {nodes: {b: {labels: {host: a}}}, fits: [c]}
- line: 113
  name: a pod counts until it is gone, and then leaves no trace
  pod: {labels: *web, affinity: [*db_region], anti: [*web_zone]}
  fits: [a, b]
  then:
  - {pods: {p: {labels: *db, runs: c}, q: {labels: *web, runs: a}, r: {runs: b, anti: [*web_zone]}}, fits: [c]}
  - {pods: {p: {deleting: true}, q: {deleting: true}, r: {deleting: true}}, fits: [c]}
  - {pods: {p: null, q: null, r: null}, fits: [a, b]}
- line: [132, 133]
  name: a pod that begins to match all affinity terms wakes
  nodes: {a: {labels: {zone: z1}, closed: true}, b: {labels: {zone: z2}}}
  pod: {affinity: [*db_zone, *web_zone]}
  then:
  - {pods: {p: {labels: *web, runs: a}, unbound: {labels: *both, spec: {schedulerName: other}}}, wakes: false}
  - {pods: {p: {labels: *both}}, wakes: true}
  - {pods: {p: {labels: {more: "1"}}}, wakes: false}
  - {pods: {p: {labels: null}}, wakes: false}
  - {pods: {q: {labels: *both, runs: b}}, wakes: true, chooses: b}
- line: [134, 135]
  name: a pod that ceases to be in the way wakes
  nodes: &one_node {a: {labels: {zone: z1}}}
  pods: {db: {labels: *db, runs: a}, p: {runs: a}, loner: {runs: a, anti: [*web_zone]}}
  pod: {labels: *web, anti: [*db_zone, *web_zone]}
  then:
  - {pods: {p: {labels: *both}}, wakes: false}
  - {pods: {p: {labels: {web: null}}}, wakes: false}
  - {pods: {p: {labels: null}}, wakes: true}
  - {pods: {p: null}, wakes: false}
  - {pods: {db: null}, wakes: true}
  - {pods: {loner: null}, wakes: true, chooses: a}
- line: [136, 137]
  name: changes of nodes wake
  decidedOtherwise: Any change of a node's labels wakes the pod. Only the changed node is evaluated again.
  nodes: *one_node
  pod: {affinity: [*db_region], anti: [*db_zone]}
  then:
  - {nodes: {b: {labels: {region: r2}}}, wakes: true}
  - {nodes: {a: {labels: {region: r1}}}, wakes: true}
  - {nodes: {a: {labels: {zone: z2}}}, wakes: true}
  - {nodes: {a: {labels: {zone: null}}}, wakes: true, chooses: a}
- name: the deletion of the last peer wakes a self-affine pod
  nodes: {a: {labels: {zone: z1}, closed: true}, b: {labels: {zone: z2}}}
  pod: {labels: *db, affinity: [*db_zone]}
  then: [{pods: {db: null}, wakes: true, chooses: b}]
- name: a label of the peer's namespace wakes
  pod: {affinity: [*db_of_ml]}
  then: [{namespaces: {default: {labels: {team: ml}}}, wakes: true, chooses: a}]
- name: a label of its own namespace wakes a pod that another keeps out
  nodes: *one_node
  pods: {loner: {runs: a, anti: [{<<: *web_zone, namespaceSelector: {matchLabels: {team: shop}}}]}}
  then: [{namespaces: {default: {labels: {team: ml}}}, wakes: true, chooses: a}]
- name: the removal of the node of the pod in the way wakes
  nodes: {a: {labels: {zone: z1}}, b: {labels: {zone: z1}}}
  pods: {loner: {runs: a, anti: [*web_zone]}}
  then: [{nodes: {a: null}, wakes: true, chooses: b}]
