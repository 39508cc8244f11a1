- name: a key that no node will have refuses only its pod
  types: &zones {t: {zones: [z1, z2, z3]}}
  pods: {lost: {spread: [{by: unknown, of: &web {app: web}}]}, other: {}}
  makes: [{pods: [other], needs: {}}]
  refuses: {lost: missing required label}

- name: a constraint without a selector spreads nothing
  types: *zones
  pods: {w: {count: 2, labels: *web, spread: [{by: zone}]}}
  makes: [{pods: [w-00, w-01]}]

- name: pods are spread over the zones of the instance types
  types: *zones
  pods: {w: &four {count: 4, labels: *web, spread: [&zone {by: zone, of: *web}]}}
  makes:
  - {pods: [w-00, w-03], needs: {zone: [z1]}}
  - {pods: [w-01], needs: {zone: [z2]}}
  - {pods: [w-02], needs: {zone: [z3]}}
  then:
  - pods: {x: {<<: *four, count: 2}}
    joins: {with w-00: [w-00, w-03], with w-01: [w-01, x-00], with w-02: [w-02, x-01]}

- name: only the zones of the NodePool are domains
  pools: &two {default: {needs: {zone: [z1, z2]}}}
  types: *zones
  pods: {w: *four}
  makes: &halves [{pods: [w-00, w-02], needs: {zone: [z1]}}, {pods: [w-01, w-03], needs: {zone: [z2]}}]

- name: a NodePool with a zone label has one domain
  pools: {default: {labels: {topology.kubernetes.io/zone: z1}}}
  types: *zones
  pods: {w: *four}
  makes: &together [{pods: [w-00, w-01, w-02, w-03]}]

- name: the zones of all NodePools are domains
  pools: {a: {labels: {topology.kubernetes.io/zone: z1}}, b: {labels: {topology.kubernetes.io/zone: z2}}}
  types: *zones
  pods: {w: *four}
  makes: *halves

- name: a zone without the devices of the pods is no domain
  types: {plain: {zones: [z1, z2, z3]}, gpu: {zones: [z1, z2], devices: {a: 4}}}
  pods: {w: {<<: *four, wants: [r]}}
  makes: *halves
  then:
  - pods: {late: {selector: {zone: z3}}}
    joins: {with w-00: [w-00, w-02], with w-01: [w-01, w-03]}
    refuses: {late: "is planned and not bound yet"}

- name: the former name of the zone label is the zone
  pools: *two
  types: *zones
  pods: {w: {<<: *four, spread: [{by: failure-domain.beta.kubernetes.io/zone, of: *web}]}}
  makes: *halves

- name: a full zone that no NodePool serves limits the others
  pools: *two
  types: *zones
  nodes: {n3: &n3 {cpu: 1, labels: {zone: z3}}}
  pods: {old: {labels: *web, runs: n3}, w: {<<: *four, count: 6}}
  makes: *halves
  refuses: {w-04: topology spread, w-05: topology spread}

- name: the only zone left is filled up to the skew
  pools: {default: {needs: {zone: [z3]}}}
  types: *zones
  nodes: {n1: &n1 {cpu: 1, labels: {zone: z1}}, n2: &n2 {cpu: 1, labels: {zone: z2}}}
  pods: {old: {labels: *web, runs: {n1: 1, n2: 1}}, w: {count: 7, labels: *web, spread: [{<<: *zone, maxSkew: 5}]}}
  makes: [{pods: [w-00, w-01, w-02, w-03, w-04, w-05]}]
  refuses: {w-06: topology spread}

- name: a skew that is too large already is not made larger
  types: *zones
  nodes: {n1: *n1}
  pods: {old: {labels: *web, runs: {n1: 3}}, w: {<<: *four, count: 3}}
  makes: [{pods: [w-00, w-02], needs: {zone: [z2]}}, {pods: [w-01], needs: {zone: [z3]}}]

- name: only living pods of the namespace on nodes with the key count
  types: *zones
  nodes: {n1: *n1, n2: *n2, n3: *n3, bare: {cpu: 1}}
  pods:
    old: {labels: *web, runs: {n1: 2, n2: 1, bare: 1}}
    unlabelled: {runs: n3}
    foreign: {labels: *web, runs: n3, namespace: other}
    failed: {labels: *web, runs: n3, phase: Failed}
    ending: {labels: *web, runs: n3, deleting: true}
    pending: {labels: *web, scheduler: another}
    w: {<<: *four, count: 2, cpu: 5}
  makes: [{pods: [w-00], needs: {zone: [z3]}}, {pods: [w-01], needs: {zone: [z2]}}]

- name: pods that do not match their own selector share a node
  types: *zones
  pods: {w: {count: 4, spread: [&host {by: host, of: *web}]}}
  makes: *together

- name: with fewer zones than minDomains each takes maxSkew pods
  pools: *two
  types: *zones
  pods: {w: {count: 3, labels: *web, spread: [&three {<<: *zone, minDomains: 3}]}}
  makes: [{pods: [w-00]}, {pods: [w-01]}]
  refuses: {w-02: topology spread}

- name: planned zones count towards minDomains
  types: *zones
  pods: {w: {count: 11, labels: *web, spread: [*three]}}
  makes: [{pods: [w-00, w-03, w-06, w-09]}, {pods: [w-01, w-04, w-07, w-10]}, {pods: [w-02, w-05, w-08]}]

- name: each new node is a hostname domain, and its zone stays open
  types: *zones
  pods: {w: {<<: *four, spread: [*host]}}
  makes: [{pods: [w-00], needs: {}}, {pods: [w-01]}, {pods: [w-02]}, {pods: [w-03]}]

- name: a new node takes maxSkew pods
  types: *zones
  pods: {w: {<<: *four, spread: [{<<: *host, maxSkew: 4}]}}
  makes: *together

- name: capacity types are domains, the cheaper one first
  types: {t: {offers: [{kind: spot, price: 1}, {kind: on-demand, price: 2}]}}
  pods: {w: {count: 3, labels: *web, spread: [{by: capacity, of: *web}]}}
  makes: [{pods: [w-00, w-02], needs: {capacity: [spot]}}, {pods: [w-01], needs: {capacity: [on-demand]}}]

- name: architectures are domains
  types: {amd: {}, arm: {needs: {arch: arm64}}}
  pods: {w: {<<: *four, spread: [{by: arch, of: *web}]}}
  makes: [{pods: [w-00, w-02], types: [amd]}, {pods: [w-01, w-03], types: [arm]}]

- name: hostname, zone and capacity type hold at once
  types: {t: {offers: [{zone: z1}, {zone: z2}, {zone: z1, kind: spot}, {zone: z2, kind: spot}]}}
  pods: {w: &all {count: 3, labels: *web, spread: [*zone, {<<: *host, maxSkew: 2}, {by: capacity, of: *web}]}}
  makes:
  - {pods: [w-00, w-02], needs: {zone: [z1], capacity: [on-demand]}}
  - {pods: [w-01], needs: {zone: [z2], capacity: [spot]}}
  then:
  - pods: {x: {<<: *all, count: 2}}
    joins: {with w-00: [w-00, w-02], with w-01: [w-01, x-00]}
    makes: [{pods: [x-01]}]

- name: each value of matchLabelKeys is spread alone
  types: *zones
  pods:
    a: {count: 2, labels: {app: web, rev: a}, spread: &revisions [{<<: *host, matchLabelKeys: [rev, unknown]}]}
    b: {count: 2, labels: {app: web, rev: b}, spread: *revisions}
  makes: [{pods: [a-00, b-00]}, {pods: [a-01, b-01]}]

- name: a tainted node is a domain unless taints are honoured
  types: {t: {}}
  nodes: {n2: {labels: {zone: z2}, taints: ["theirs:NoSchedule"]}}
  pods:
    w: {<<: *four, count: 2}
    x: {count: 2, labels: {app: x}, spread: [{by: zone, of: {app: x}, nodeTaintsPolicy: Honor}]}
  makes: [{pods: [w-00, x-00, x-01]}]
  refuses: {w-01: topology spread}

- name: a NodePool whose taint the pods do not tolerate adds no domain
  pools: {ours: {needs: {zone: [z1]}}, theirs: {taints: ["theirs:NoSchedule"]}}
  types: *zones
  pods: {w: *four}
  makes: *together

- name: a node outside of the node selector is a domain only if that is ignored
  types: *zones
  nodes: {n2: *n2}
  pods:
    w: {count: 2, labels: *web, selector: {zone: z1}, spread: [{<<: *zone, nodeAffinityPolicy: Ignore}]}
    x: {count: 2, labels: {app: x}, selector: {zone: z1}, spread: [{by: zone, of: {app: x}}]}
  makes: [{pods: [w-00, x-00, x-01]}]
  refuses: {w-01: topology spread}

- name: required node affinity limits the domains and preferred does not
  types: *zones
  pods: {w: {<<: *four, needs: {zone: [z1, z2]}, prefers: [{zone: z1}]}}
  makes: *halves

- name: no node is made for a pod that an existing node takes once the others are bound
  pools: *two
  types: *zones
  nodes: {n1: {labels: {zone: z1}}, n2: {cpu: 0, labels: {zone: z2}}}
  pods: {w: *four}
  binds: {w-00: n1}
  makes: [{pods: [w-01, w-03], needs: {zone: [z2]}}]
  joins: {n1: [w-02]}

- name: pods that an earlier process nominated count
  pools: *two
  types: *zones
  nodeclaims: {earlier: {types: [t], needs: {zone: z1}, pods: [old]}}
  pods: {old: {labels: *web}, w: {labels: *web, spread: [*zone]}}
  joins: {earlier: [old]}
  makes: [{pods: [w], needs: {zone: [z2]}}]

- name: a soft constraint chooses the zones of nodes that are needed anyway
  types: *zones
  pods: {w: {count: 3, cpu: 5, labels: *web, spread: [&soft {<<: *zone, soft: true}]}}
  makes: [{pods: [w-00], needs: {zone: [z1]}}, {pods: [w-01], needs: {zone: [z2]}}, {pods: [w-02], needs: {zone: [z3]}}]

- name: a soft constraint adds no node
  types: *zones
  pods: {w: {<<: *four, spread: [*soft]}}
  makes: *together

- name: a zonal volume chooses the zone and leaves the other domains counted
  types: *zones
  nodes: {n1: *n1, n2: *n2, n3: *n3}
  pvs: {data: {claim: data, at: {zone: z2}}}
  pvcs: {data: {pv: data}}
  pods: {old: {labels: *web, runs: {n1: 1, n2: 1, n3: 1}}, w: {labels: *web, spread: [*three], volumes: [data]}}
  makes: [{pods: [w], needs: {zone: [z2]}}]

- name: a pod takes the place of a terminating one although a new node would be emptier
  types: *zones
  nodes: &single {n1: {cpu: 2, labels: {host: n1}}}
  pods: &rollout {old: {labels: *web, runs: n1}, ending: {runs: n1, deleting: true}, w: {labels: *web, spread: [*host]}}
  joins: {n1: [w]}

- name: a node that another pod needs is an empty domain for the pods before it too
  types: *zones
  nodes: *single
  pods: {<<: *rollout, x: {}, z: {}}
  makes: [{pods: [w, z]}]
  joins: {n1: [x]}

- name: a pod with a soft constraint joins a NodeClaim whose zone is open
  types: *zones
  nodeclaims: {earlier: {types: [t]}}
  pods: {w: {labels: *web, spread: [*soft]}}
  joins: {earlier: [w]}
