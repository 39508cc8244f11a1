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
- {line: 114, name: without terms nothing is scored, scores: &none {a: 0, b: 0, c: 0}}
- line: [115, 116, 117]
  name: the domain with most matching pods wins
  pod: {affinity: [&db_5 {<<: *db_zone, weight: 5}]}
  scores: &only_a {a: 100, b: 0, c: 0}
  then:
  - {pod: {affinity: [{<<: *db_region, weight: 5}]}, scores: &region {a: 100, b: 100, c: 0}}
  - {pods: {more: {labels: *db, runs: {b: 2, c: 2}}}, scores: *region}
- line: 118
  name: weights add up, and are rounded as kube-scheduler rounds them
  pods: {db: {labels: *db, runs: a}, both: {labels: *both, runs: b}}
  pod: {affinity: [{<<: *db_zone, weight: 2}, {<<: *web_zone, weight: 8}]}
  scores: {a: 20, b: 100, c: 0}
  then: [{pod: {affinity: [{<<: *db_zone, weight: 29}, {<<: *web_zone, weight: 71}]}, scores: {a: 28, b: 100, c: 0}}]
- line: [119, 123, 130]
  name: the preferences of running pods count
  pods: &attracts {p: {runs: a, affinity: [&web_8 {<<: *web_zone, weight: 8}]}}
  scores: *only_a
  then: [{pods: {p: {affinity: null, anti: [*web_8]}}, scores: &not_a {a: 0, b: 100, c: 100}}]
- line: 120
  name: a running pod selects the namespace of the incoming one
  pods: {p: {namespace: lab, runs: a, affinity: [&of_shop {<<: *web_8, namespaceSelector: &shop {matchLabels: {team: shop}}}]}}
  scores: *only_a
  then: [{pods: {p: {affinity: null, anti: [*of_shop]}}, scores: *not_a}]
- line: [121, 131]
  name: required affinity of a running pod attracts the pods that it selects
  pods: {p: {namespace: lab, runs: a, affinity: [*web_region]}}
  scores: *none
  then:
  - {pods: {p: {affinity: [{<<: *web_region, namespaces: [default]}]}}, scores: *region}
  - {pods: {p: {affinity: [{<<: *web_region, namespaceSelector: *shop}]}}, scores: *region}
- line: 131
  name: hardPodAffinityWeight 0 turns that off
  settings: {topologyArgs: {hardPodAffinityWeight: 0}}
  pods: {p: {runs: a, affinity: [*web_region]}}
  scores: *none
- line: [122, 124, 125]
  name: anti-affinity subtracts
  pod: {labels: *web, anti: [*db_5]}
  scores: *not_a
  then:
  - {pods: {web: {labels: *web, runs: b}}, pod: {affinity: [*web_8]}, scores: {a: 0, b: 100, c: 38}}
  - {pods: {p: {runs: c, affinity: [*web_8]}}, scores: *not_a}
  - {pods: {q: {runs: b, anti: [*web_8]}}, scores: {a: 0, b: 38, c: 100}}
- line: 126
  name: nodes of one domain are equal, wherever its pods are
  nodes: {a: {labels: {zone: z1}}, b: {labels: {zone: z1}}}
  pods: *attracts
  scores: {a: 0, b: 0}
- line: 127
  name: a preferred term that cannot be parsed rejects the pod
  pod: {affinity: [&bad {by: zone, of: {db: "not a value"}, weight: 1}]}
  rejects: "podAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].podAffinityTerm.labelSelector"
  then: [{pod: {affinity: null, anti: [*bad]}, rejects: podAntiAffinity.preferred}]
- line: [128, 129]
  name: listed and selected namespaces are united
  pods: {db: {labels: *db, runs: a}, far: {labels: *db, namespace: lab, runs: b}}
  pod: {affinity: [&united {<<: *db_5, namespaces: [default], namespaceSelector: *ml}]}
  scores: *region
  then:
  - {pod: {affinity: null, anti: [*united]}, scores: {a: 0, b: 0, c: 100}}
  - pod: {anti: [&not_ml {<<: *db_5, namespaceSelector: {matchExpressions: [{key: team, operator: NotIn, values: [ml]}]}}]}
    scores: *not_a
  - {pod: {anti: null, affinity: [*not_ml]}, scores: *only_a}
- line: 130
  name: the preferences of running pods can be ignored for pods that have none
  settings: {topologyArgs: {ignorePreferredTermsOfExistingPods: true}}
  pods: *attracts
  scores: *none
  then: [{pod: {affinity: [*db_5]}, scores: *only_a}]
