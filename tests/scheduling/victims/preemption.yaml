# Without queues. A pod asks for one cpu unless it says otherwise.
- name: the node whose most important victim is least important
  nodes: {a: {cpu: 1}, b: {cpu: 2}}
  pods: {m: {runs: a, priority: 5}, l1: {runs: b, cpu: 2}, h: &h {priority: 9}}
  victims: [l1]
  says: nominated to node b, waiting for the eviction of default/l1 (Preempt)
- name: equal and higher priorities stay
  nodes: {a: {cpu: 2}}
  pods: {e: {runs: a, priority: 9}, x: {runs: a, priority: 10}, h: *h}
- name: a small pod of low priority is put back
  nodes: {a: {cpu: 5}}
  pods: {l: {runs: a}, m: {runs: a, cpu: 3, priority: 5}, h: {priority: 9, cpu: 3}}
  victims: [m]
- name: mixed sizes and priorities
  nodes: {a: {cpu: 5}}
  pods:
    {m1: {runs: a, priority: 5}, l: {runs: a}, m2: {runs: a, cpu: 2, priority: 5, started: 5}, x: {runs: a, priority: 9},
     h: {priority: 9, cpu: 3}}
  victims: [l, m2]
- name: the later start goes first
  nodes: {a: {cpu: 2}, b: {cpu: 1}}
  pods: {l1: {runs: a}, l2: {runs: a, started: 5}, l3: {runs: b, started: 6}, h: *h}
  victims: [l2]
- name: fewer victims win, also with negative priorities
  nodes: {a: {cpu: 2}, b: {cpu: 2}}
  pods: {l1: {runs: a, priority: -5}, l2: {runs: a, priority: -5}, l3: {runs: b, cpu: 2, priority: -5}, h: {cpu: 2}}
  victims: [l3]
- name: the smaller sum of priorities wins
  nodes: {a: {cpu: 2}, b: {cpu: 2}}
  pods: {a1: {runs: a, priority: 5}, a2: {runs: a, priority: 4}, b1: {runs: b, priority: 5}, b2: {runs: b}, h: {priority: 9, cpu: 2}}
  victims: [b1, b2]
- name: one large victim rather than two younger ones
  nodes: {a: {cpu: 4}}
  pods: {l1: {runs: a, started: 1}, l2: {runs: a, started: 2}, l3: {runs: a, cpu: 2}, h: {priority: 9, cpu: 2}}
  victims: [l3]
- name: without queues a priority above 100 does not protect
  nodes: {a: {cpu: 1}}
  pods: {l: {runs: a, priority: 1000}, h: {priority: 2000}}
  victims: [l]
- name: the pod whose anti-affinity is in the way
  nodes: {a: {labels: {zone: z}}}
  pods: {l1: {runs: a, started: 1}, l2: {runs: a, anti: [{by: zone, of: &web {app: web}}]}, h: {priority: 9, labels: *web}}
  victims: [l2]
- name: anti-affinity on another node of the zone costs no victim
  nodes: {a: {labels: {zone: z}}, b: {labels: {zone: z}, taints: ["k=v:NoSchedule"]}}
  pods: {l1: {runs: a}, l2: {runs: b, anti: [{by: zone, of: *web}]}, h: {priority: 9, labels: *web}}
  says: "preemption: no victims found"
- name: spread is met by an eviction
  nodes: {a: {labels: {zone: z1}}, x: {cpu: 1, labels: {zone: z2}}}
  pods:
    a1: {runs: a, labels: *web, priority: 5}
    a2: {runs: a, labels: *web}
    x1: {runs: x, labels: *web, priority: 9}
    h: {priority: 9, labels: *web, spread: [{by: zone, of: *web}]}
  victims: [a2]
- name: the pod that affinity needs stays, although releasing all fails
  nodes: {a: {cpu: 2, labels: {zone: z}}}
  pods: {l1: {runs: a, labels: *web, started: 1}, l2: {runs: a}, h: &near {priority: 9, affinity: [{by: zone, of: *web}]}}
  victims: [l2]
- name: with affinity no proof is claimed
  nodes: {a: {cpu: 1, labels: {zone: z}}}
  pods: {l: {runs: a, labels: *web}, h: *near}
  says: "preemption: no victims found"
- name: nodes that would refuse the pod anyway lose nobody
  nodes: {a: {cpu: 2, taints: ["k=v:NoSchedule"]}, b: {cpu: 2}}
  pods: {l1: {runs: a, cpu: 2}, l2: {runs: b}, x: {runs: b, priority: 9}, h: {priority: 9, cpu: 2}}
  says: "on 1: Preemption is not helpful for scheduling; pods that stay on node b: of equal or higher priority: 1"
- name: a host port
  nodes: {a: {}}
  pods: {l1: {runs: a, started: 1}, l2: {runs: a, ports: [80]}, h: {priority: 9, ports: [80]}}
  victims: [l2]
- name: a ReadWriteOncePod claim that is held on another node
  nodes: {a: {}, b: {labels: {zone: z}}}
  pvs: {v: {claim: data}}
  pvcs: {data: {pv: v, modes: [ReadWriteOncePod]}}
  pods: {l: {runs: a, volumes: [data]}, h: {priority: 9, volumes: [data], selector: {zone: z}}}
  victims: [l]
  placed: {h: b}
- name: the best of many nodes is found without a sample
  nodes: {n: {count: 120, cpu: 1}, z: {cpu: 1}}
  pods: {m: {runs: {n-*: 1}, priority: 5}, l: {runs: z}, h: {priority: 9}}
  victims: [l]
- name: preemptionPolicy Never
  nodes: {a: {cpu: 1}}
  pods: {l: {runs: a}, h: {priority: 9, spec: {preemptionPolicy: Never}}}
  says: not eligible due to preemptionPolicy=Never
- name: a terminating pod is used before a new victim
  nodes: {a: {cpu: 1}, b: {cpu: 1}}
  pods: {l: {runs: a}, t: {runs: b, deleting: true, priority: 20}, h: *h}
  says: waiting for terminating pods
  placed: {h: b}
- name: a terminating pod is promised once
  nodes: {a: {gpus: 2}}
  pods: {l: {runs: a, gpus: 1}, t: {runs: a, gpus: 1, deleting: true}, h: &gpu {priority: 9, gpus: 1}, i: *gpu}
  victims: [l]
  placed: [h, i]
- name: one large victim makes room for two pods
  nodes: {a: {cpu: 2}, b: {cpu: 1}}
  pods: {l1: {runs: a, cpu: 2, started: 1}, l2: {runs: b}, h: *h, i: *h}
  victims: [l1]
  placed: {h: a, i: a}
- name: pods of other schedulers stay
  nodes: {a: {cpu: 1}}
  pods: {l: {runs: a, scheduler: other}, h: *h}
  says: "held by pods of other schedulers: 1"
- {name: report, eviction: {mode: report}, nodes: {a: {cpu: 1}}, pods: {l: {runs: a}, h: *h}, says: by evicting default/l}
- {name: switched off, eviction: {mode: "off"}, nodes: {a: {cpu: 1}}, pods: {l: {runs: a}, h: *h}}

- name: two victims that a budget allows only singly
  nodes: {a: {cpu: 2}}
  budgets: {b: 1}
  pods: &budgeted {l1: {runs: a, budget: b}, l2: {runs: a, budget: b}, h: {priority: 9, cpu: 2}}
  says: protected by PodDisruptionBudget default/b
- name: best effort violates the budget once
  eviction: &effort {budgets: best-effort}
  nodes: {a: {cpu: 2}}
  budgets: {b: 1}
  pods: *budgeted
  victims: [l1, l2]
  violations: 1
- name: a disrupted pod is not counted again
  nodes: {a: {cpu: 2}}
  budgets: {b: {disruptionsAllowed: 1, disruptedPods: {l2: "2030-01-01T00:00:00Z"}}}
  pods: *budgeted
  victims: [l1, l2]
- name: a budget comes before priority
  eviction: *effort
  nodes: {a: {cpu: 1}, b: {cpu: 1}, c: {cpu: 2}}
  budgets: {b: 0}
  pods: {l1: {runs: a, budget: b}, l2: {runs: b, budget: b}, l3: {runs: c, budget: b}, m: {runs: c, priority: 5}, h: *h}
  victims: [m]

- name: a shared claim is freed only by all its consumers
  nodes: {a: {gpus: 2}}
  claims: &shared {c: {has: [a/g1], users: [p1, p2]}}
  pods: {p1: &user {runs: a, claims: [c], started: 900}, p2: *user, p3: {runs: a, gpus: 1}, h: *gpu}
  victims: [p3]
- name: a consumer that stays keeps the claim
  nodes: {a: {gpus: 2}}
  claims: *shared
  pods: {p1: *user, p2: {<<: *user, is: non-preemptible}, p3: {runs: a, gpus: 1}, h: {priority: 9, gpus: 2}}
  says: pod default/p2 keeps ResourceClaim default/c
- name: the claim of a PodGroup is freed with its last pod
  nodes: {a: {gpus: 1}}
  native: &sharing {g: {resourceClaims: [{name: c, resourceClaimName: c}]}}
  claims: &of-group {c: {has: [a/g0], users: [{apiGroup: scheduling.k8s.io, resource: podgroups, name: g, uid: g}]}}
  pods: {p1: &in-g {<<: *user, in: g}, p2: *in-g, p3: {runs: a}, h: *gpu}
  victims: [p1, p2]
- name: the pods that share the claim of a PodGroup are reclaimed together
  nodes: {a: {gpus: 1}}
  quotas: {p: 0, q: 1}
  native: *sharing
  claims: *of-group
  pods: {p1: &of-p {<<: *in-g, queue: p}, p2: *of-p, h: {gpus: 1, queue: q}}
  victims: [p1, p2]
- name: the claim of a PodGroup is not reclaimed within the quota
  nodes: {a: {gpus: 1}}
  quotas: {p: 1, q: 1}
  native: *sharing
  claims: *of-group
  pods: {p1: *of-p, p2: *of-p, h: {gpus: 1, queue: q}}
- name: the claim of a PodGroup is freed by pods on several nodes
  nodes: {a: {}, b: {}}
  slices: [{devices: [d]}]
  native: *sharing
  claims: {c: {has: [p/d], users: [{apiGroup: scheduling.k8s.io, resource: podgroups, name: g, uid: g}]}}
  pods: {p1: *in-g, p2: {<<: *in-g, runs: b}, h: *gpu}
  victims: [p1, p2]
- name: a PodGroup with a pod of another scheduler keeps its claim
  nodes: {a: {gpus: 1}}
  native: *sharing
  claims: *of-group
  pods: {p1: *in-g, p2: {in: g, spec: {schedulerName: other}}, h: *gpu}
  says: PodGroup default/g keeps ResourceClaim default/c unless all its pods are evicted
- name: a PodGroup whose pods end by themselves keeps its claim
  nodes: {a: {gpus: 1}}
  native: *sharing
  claims: *of-group
  pods: {p1: {<<: *in-g, deleting: true}, h: *gpu}
- name: a gang evicts a pod that uses its claim by name
  nodes: {a: {gpus: 1, cpu: 4}}
  native: {g: {resourceClaims: [{name: c, resourceClaimName: c}], priority: 9, schedulingPolicy: {gang: {minCount: 2}}}}
  claims: {c: {has: [a/g0], users: [l]}}
  pods: {l: {<<: *user, cpu: 4}, h: &wants-c {in: g, claims: [c], cpu: 2}, i: *wants-c}
  victims: [l]
  placed: [h, i]
- name: a PodGroup without pods keeps its claim
  nodes: {a: {gpus: 1}}
  native: {g: {}}
  claims: *of-group
  pods: {h: *gpu}
  says: ResourceClaim default/c stays allocated until PodGroup default/g is deleted
- name: a device that two nodes reach
  nodes: {a: {}, b: {labels: {zone: z}}}
  slices: [{devices: [d]}]
  pods: {l: {runs: a, wants: {has: [p/d], users: [l]}}, k: {runs: b}, h: {<<: *gpu, selector: {zone: z}}}
  victims: [l]
  placed: {h: b}
- name: the cpu that a victim's claim takes of the node is freed
  nodes: {a: {cpu: 4}}
  pods:
    l: {runs: a, status: {nodeAllocatableResourceClaimStatuses: [{resourceClaimName: c, mapping: [{name: cpu, quantity: "3"}]}]}}
    h: {priority: 9, cpu: 4}
  victims: [l]
- name: by the status of Kubernetes 1.38, a victim frees the total of the pod
  nodes: {a: {cpu: 4}}
  pods:
    l: {runs: a, status: {extraNodeAllocatableResources: [{containerName: main, limits: {cpu: "3"}}, {containerName: "", requests: {cpu: "3"}, limits: {cpu: "3"}}]}}
    h: {priority: 9, cpu: 2}
  victims: [l]
- name: the surplus of two gangs rather than one whole gang
  nodes: {a: {cpu: 4}}
  groups: {f: {min: 1}, g: {min: 1}}
  pods:
    {f1: {runs: a, group: f, started: 2}, f2: {runs: a, group: f, started: 1}, g1: {runs: a, group: g},
     g2: {runs: a, group: g, started: 9}, h: {priority: 9, cpu: 2}}
  victims: [f2, g2]
- name: a surplus subgroup goes whole
  nodes: {a: {cpu: 4}}
  groups: {g: {minGroups: 1, subgroups: {x: {min: 2}, z: {min: 2}}}}
  pods: {x1: &x {runs: a, group: g/x}, x2: *x, z1: &z {runs: a, group: g/z, started: 1}, z2: *z, h: *h}
  victims: [z1, z2]
- name: a gang takes the cheaper rack
  nodes: {a: &r1 {cpu: 2, labels: {rack: r1}}, b: *r1, c: &r2 {cpu: 1, labels: {rack: r2}}, d: *r2}
  topologies: {default: {levels: [rack]}}
  groups: {low: {min: 4}, g: {min: 2, required: rack}}
  pods: {g: {runs: {a: 2, b: 2}, group: low}, l1: {runs: c}, l2: {runs: d}, h: &member {priority: 9, group: g}, i: *member}
  victims: [l1, l2]
  placed: [h, i]
- name: a gang that cannot be whole evicts nobody
  nodes: {a: {cpu: 1}, b: {cpu: 1}}
  groups: {g: {min: 2}}
  pods: {l: {runs: a}, x: {runs: b, priority: 9}, h: *member, i: *member}
  says: "no room even with every allowed victim gone: too little room for its pods (at most 1 of 2 would fit)"
- name: of pods that started together the one with fewer devices goes
  nodes: {a: {gpus: 3}}
  pods: {l1: {runs: a, gpus: 2}, l2: {runs: a, gpus: 1}, h: *gpu}
  victims: [l2]
- name: a subgroup that starts after the minimum preempts as a whole
  nodes: {a: {cpu: 3}}
  groups: {g: {minGroups: 1, subgroups: {first: {min: 1}, later: {min: 2}}}}
  pods: {l1: {runs: a}, l2: {runs: a}, f: {runs: a, group: g/first}, h: &later {group: g/later, priority: 9}, i: *later}
  victims: [l1, l2]
  placed: [h, i]
