- name: affinity by hostname shares a node
  types: &zones {t: {zones: [z1, z2, z3]}}
  pods: {app: {affinity: [&host {by: host, of: &db {app: db}}]}, db: {labels: *db}}
  makes: [{pods: [app, db], needs: {}}]

- name: affinity by architecture holds across nodes
  types: {amd: {}, arm: {price: 2, needs: {arch: arm64}}}
  pods: {app: {cpu: 5, affinity: [{by: arch, of: *db}]}, db: {cpu: 5, labels: *db, selector: {arch: arm64}}}
  makes: [{pods: [app], types: [arm]}, {pods: [db], types: [arm]}]

- name: a group that must share a node gets one node
  types: *zones
  pods: {db: {count: 3, cpu: 3, labels: *db, affinity: [*host]}}
  makes: [{pods: [db-00, db-01]}]
  refuses: {db-02: pod affinity}

- name: a group that must share a zone starts where all of its pods can run
  types: *zones
  pods:
    a: &member {cpu: 5, labels: *db, affinity: [&zone {by: zone, of: *db}]}
    b: {<<: *member, selector: {zone: z3}}
  makes: [{pods: [a], needs: {zone: [z3]}}, {pods: [b], needs: {zone: [z3]}}]

- name: a group has only one first pod
  types: *zones
  pods: {a: {<<: *member, selector: {zone: z2}}, b: {<<: *member, selector: {zone: z3}}}
  makes: [{pods: [a]}]
  refuses: {b: pod affinity}

- name: a pod that could be bound before the first pod of a group joins its zone
  types: *zones
  pods: {a: {<<: *member, priority: 1, selector: {zone: z2}}, b: {cpu: 5, labels: *db}}
  makes: [{pods: [a]}, {pods: [b], needs: {zone: [z2]}}]

- name: anti-affinity by hostname is one node for each pod
  types: *zones
  pods: {db: {count: 3, labels: *db, anti: [*host]}}
  makes: [{pods: [db-00], needs: {}}, {pods: [db-01]}, {pods: [db-02]}]

- name: anti-affinity by zone uses every zone in one plan
  types: *zones
  pods: {db: {count: 4, labels: *db, anti: [*zone]}}
  makes: [{pods: [db-00], needs: {zone: [z1]}}, {pods: [db-01], needs: {zone: [z2]}}, {pods: [db-02], needs: {zone: [z3]}}]
  refuses: {db-03: anti-affinity}

- name: only the zones that a term concerns are pinned
  types: *zones
  pods: {app: {cpu: 5, anti: [*zone]}, db: {cpu: 5, labels: *db}, other: {cpu: 5}}
  makes: [{pods: [app], needs: {zone: [z1]}}, {pods: [db], needs: {zone: [z2]}}, {pods: [other], needs: {}}]

- name: the anti-affinity of a running pod keeps new nodes out of its zone
  types: *zones
  nodes: {n1: {labels: {zone: z1}}}
  pods: {app: {runs: n1, anti: [*zone]}, db: {labels: *db}}
  makes: [{pods: [db], needs: {zone: [z2]}}]

- name: no node is made for a pod that only a terminating pod keeps out
  types: *zones
  nodes: {n1: {cpu: 1, labels: {zone: z1}}, n2: {labels: {zone: z1}}}
  pods: {db: {runs: n1, labels: *db, deleting: true}, app: {cpu: 2, anti: [*zone]}}
  joins: {n2: [app]}

- name: a pod waits until the zone of a pod that it names is known
  types: *zones
  pods: {db: {labels: *db}}
  makes: [{pods: [db], needs: {}}]
  then:
  - pods: {app: {anti: [*zone]}}
    joins: {with db: [db]}
    refuses: {app: is not known before its launch}
  - launched: {db: {type: t, zone: z1}}
    joins: {with db: [db]}
    makes: [{pods: [app], needs: {zone: [z2]}}]

- name: a node being set up has the pods that wait for it
  types: *zones
  pods: {db: {labels: *db}}
  makes: [{pods: [db]}]
  then:
  - launched: {db: {type: t, zone: z2, node: n1}}
    pods: {near: {affinity: [*host]}, far: {anti: [*host]}}
    joins: {with db: [db, near]}
    makes: [{pods: [far]}]

- name: affinity to a missing pod gets no node until that pod is planned
  types: *zones
  pods: {app: {count: 2, cpu: 5, affinity: [*zone]}}
  refuses: {app-00: pod affinity, app-01: pod affinity}
  then:
  - pods: {db: {labels: *db}}
    makes: [{pods: [app-00, db], needs: {zone: [z1]}}, {pods: [app-01], needs: {zone: [z1]}}]

- name: a chain of affinities is planned at once and a cycle is not
  types: *zones
  pods:
    a: {affinity: [{by: host, of: {app: b}}]}
    b: {labels: {app: b}, affinity: [*host]}
    db: {labels: *db}
    hen: {labels: {app: hen}, affinity: [{by: host, of: {app: egg}}]}
    egg: {labels: {app: egg}, affinity: [{by: host, of: {app: hen}}]}
  makes: [{pods: [a, b, db]}]
  refuses: {hen: pod affinity, egg: pod affinity}

- name: a term sees only the namespaces that it names
  types: *zones
  pods:
    db: {labels: *db, namespace: other}
    own: {affinity: [*host]}
    listed: {affinity: [{<<: *host, namespaces: [other]}]}
    all: {affinity: [{<<: *host, namespaceSelector: {}}]}
  makes: [{pods: [all, db, listed]}]
  refuses: {own: pod affinity}

- name: preferred terms add no node and refuse no pod
  types: *zones
  pods: {db: {count: 2, labels: *db, anti: [{<<: *host, weight: 9}], affinity: [{by: zone, of: {app: none}, weight: 9}]}}
  makes: [{pods: [db-00, db-01]}]

- name: preferred anti-affinity uses the nodes that are made anyway
  types: *zones
  pods: {big: {count: 2, cpu: 5}, db: {count: 2, labels: *db, anti: [{<<: *host, weight: 9}]}}
  makes: [{pods: [big-00, db-00]}, {pods: [big-01, db-01]}]

- name: the lighter preference is given up
  types: *zones
  nodes: {n2: {cpu: 1, labels: {zone: z2}}, n3: {cpu: 1, labels: {zone: z3}}}
  pods:
    db: {labels: *db, runs: n2}
    cache: {labels: &cache {app: cache}, runs: n3}
    a: {cpu: 5, affinity: [{<<: *zone, weight: 9}, {by: zone, of: *cache, weight: 5}]}
    b: {cpu: 5, affinity: [{<<: *zone, weight: 5}, {by: zone, of: *cache, weight: 9}]}
    c: {cpu: 5, affinity: [{<<: *zone, weight: 9}], prefers: [{zone: z3, weight: 5}]}
    d: {cpu: 5, affinity: [{<<: *zone, weight: 5}], prefers: [{zone: z3, weight: 9}]}
  makes:
  - {pods: [a], needs: {zone: [z2]}}
  - {pods: [b], needs: {zone: [z3]}}
  - {pods: [c], needs: {zone: [z2]}}
  - {pods: [d], needs: {zone: [z3]}}

- name: terms see the pods that DaemonSets will have
  types: {amd: {}, arm: {price: 2, needs: {arch: arm64}}}
  daemons: {agent: {selector: {arch: arm64}}}
  pods:
    near: {affinity: [&agent {by: host, of: {app: agent}, namespaces: [kube-system]}]}
    far: {anti: [*agent]}
  makes: [{pods: [near], types: [arm]}, {pods: [far], types: [amd]}]

- name: the anti-affinity of a DaemonSet keeps pods off its nodes
  types: *zones
  daemons: {agent: {needs: {zone: [z1, z2]}, anti: [{<<: *host, namespaces: [default]}]}}
  pods: {db: {labels: *db}, lost: {labels: *db, selector: {zone: z1}}}
  makes: [{pods: [db], needs: {zone: ["!z1", "!z2"]}}]
  refuses: {lost: anti-affinity}
