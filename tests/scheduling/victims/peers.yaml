# Behaviours of kube-scheduler's PodGroup preemption (U) and of Volcano (W). Those about the placement of gangs
# (U22, U23, U26, U27, U29 to U32, W25 to W27) are in ../gangs/catalogue.yaml; U24, U25 and U28 are named in the
# tests of the loop, the barrier and the status. At the end are KAI's min-runtime (X6) and Kueue's lines (F, K) with two resources.
- name: U1 a lone pod before a member of a group
  nodes: &two {a: {cpu: 2}}
  native: &single {g: {disruptionMode: {single: {}}}}
  pods: {p1: &l {runs: a}, p2: {runs: a, in: g, started: 1}, h: &h {priority: 9}}
  victims: [p1]
- {name: U2 the later start, nodes: *two, native: *single, pods: {p1: &g {runs: a, in: g}, p2: {<<: *g, started: 1}, h: *h}, victims: [p2]}
- name: U3 mode all takes the group from two nodes
  nodes: &apart {a: {cpu: 1}, b: {cpu: 1}}
  native: &all {g: {disruptionMode: {all: {}}}}
  pods: {p1: *g, p2: &gb {runs: b, in: g}, h: *h}
  victims: [p1, p2]
- {name: U5 the smaller unit, nodes: &three {a: {cpu: 3}}, native: *all, pods: {p1: *l, g1: *g, g2: *g, h: *h}, victims: [p1]}
- {name: U6 priority before size, nodes: *three, native: *all, pods: {p1: &m {runs: a, priority: 5}, g1: *g, g2: *g, h: *h}, victims: [g1, g2]}
- name: U7 a budget on one member protects the group
  nodes: *three
  native: *all
  budgets: &none {b: 0}
  pods: {p1: *m, g1: {<<: *g, budget: b}, g2: *g, h: *h}
  victims: [p1]
- {name: U8 the pod without a budget, nodes: *two, budgets: *none, pods: {p1: &kept {runs: a, budget: b}, p2: *l, h: *h}, victims: [p2]}
- {name: U9 budget before priority, nodes: *two, budgets: *none, pods: {p1: *kept, p2: *m, h: *h}, victims: [p2]}
- name: U10 with best effort, the lower of two protected pods
  eviction: {budgets: best-effort}
  nodes: *two
  budgets: *none
  pods: {p1: {<<: *m, budget: b}, p2: *kept, h: *h}
  victims: [p2]
  violations: 1
- {name: U11 one of equal nodes, nodes: *apart, native: *single, pods: {p1: *l, p2: *gb, h: *h}, victims: [p1]}
- name: U12 the policy of the group counts
  nodes: &one {a: {cpu: 1}}
  native: {own: {priority: 9, preemptionPolicy: PreemptLowerPriority}}
  pods: {p1: *l, h: {priority: 9, in: own, spec: &never {preemptionPolicy: Never}}}
  victims: [p1]
- name: U13 the priority of the group counts
  nodes: *apart
  native: &medium {g: {disruptionMode: {all: {}}, priority: 5}}
  pods: {p1: {<<: *g, priority: 9}, p2: {<<: *gb, priority: 9}, h: *h}
  victims: [p1, p2]
- {name: U14 the priority of the group protects, nodes: *apart, native: *medium, pods: {p1: *g, p2: *gb, h: {priority: 5}}}
- {name: U15 equal priority, nodes: *one, pods: {p1: *m, h: {priority: 5}}}
- name: U16 U18 surplus preempts pod by pod
  nodes: *three
  native: {own: {priority: 9}}
  pods: {p1: *l, p2: *m, p3: {runs: a, priority: 9}, h: &own {priority: 9, in: own}, i: *own, j: *own}
  victims: [p1, p2]
  placed: [h, i]
- name: U17 every victim makes room for a member
  nodes: *three
  native: {<<: *medium, own: {priority: 9}}
  pods: {v1: *g, v2: *g, v3: *l, h: *own, i: *own, j: *own}
  victims: [v1, v2, v3]
  placed: [h, i, j]
- name: U20 no second preemption while a victim terminates
  decidedOtherwise: Any terminating pod is used first, whatever its node and priority.
  nodes: *two
  pods: {p1: *l, p2: {<<: *m, deleting: true}, h: *h}
  placed: [h]
- {name: U21 Never on the group, nodes: *one, native: {own: {<<: *never, priority: 9}}, pods: {p1: *l, h: *own}, says: Never}

- name: W1 W21 within the limit
  nodes: &four {a: {gpus: 4}}
  quotas: {p: {limit: 2}}
  pods: &second {l: &p {runs: a, gpus: 1, queue: p}, h: &ask {gpus: 1, queue: p}}
  placed: [h]
- {name: W2 W21 above the limit, nodes: *four, quotas: {p: {limit: 1.5}}, pods: *second, says: limit}
- name: W3 the preemptible pod is reclaimed
  nodes: &pair {a: {gpus: 2}}
  quotas: {p: 1, q: 1}
  pods: {l1: {<<: *p, is: non-preemptible}, l2: *p, h: &q {gpus: 1, queue: q}}
  victims: [l2]
- name: W4 a resource that is not asked for does not count
  nodes: &gpu {a: {gpus: 1}}
  quotas: {p: 0, q: {quota: 1, resources: {cpu: &nothing {quota: 0, limit: -1, overQuotaWeight: 0}}}}
  pods: {l: *p, busy: {runs: a, queue: q}, h: {<<: *q, cpu: 0}}
  victims: [l]
- name: W5 W6 above its share in one requested resource
  decidedOtherwise: Volcano lets one resource within the share be enough. Here all that are short must be.
  nodes: {a: {gpus: 1, cpu: 2}}
  quotas: {p: 0, q: {quota: 1, resources: {cpu: *nothing}}}
  pods: {l: {<<: *p, cpu: 2}, h: {<<: *q, cpu: 1}}
  says: above its fair share
- name: W7 a queue is no victim for what it is entitled to
  nodes: *one
  quotas: {p: 1, q: 1}
  pods: {l: {runs: a, queue: p}, h: {queue: q}}
- name: W8 a queue that is over in memory only
  decidedOtherwise: Only a resource that the job asks for justifies an eviction.
  nodes: *gpu
  quotas: {p: {quota: 1, resources: {memory: *nothing}}, q: 1}
  pods: {l: {<<: *p, memory: 1Gi}, h: *q}
- name: W9 W18 no reclaim beyond the limit
  nodes: *pair
  quotas: {p: 0, q: {quota: 1, limit: 1}}
  pods: {l: *p, own: {<<: *q, runs: a}, h: *q}
- name: W10 the queue of the highest priority
  nodes: *gpu
  quotas: {p: {spec: {priority: 5}}, q: {spec: {priority: 1}}, r: {spec: {priority: 10}}}
  pods: {f: *ask, g: *q, h: {gpus: 1, queue: r}}
  placed: [h]
- {name: W11 a queue that is no leaf, nodes: *gpu, quotas: {p: 1, q: {spec: &child {parentQueue: p}}}, decidedOtherwise: The pods of a parent count as one more child., pods: {h: *ask}, placed: [h]}
- {name: W12 W13 the limit of the parent, nodes: *pair, quotas: {p: {limit: 1}, q: {spec: *child}}, pods: {h: *q, i: *q}, placed: [h]}
- {name: W14 children above their parent, nodes: *gpu, quotas: {p: 1, q: {quota: 5, spec: *child}}, pods: {h: *q}, placed: [h]}
- {name: W15 a closed queue, decidedOtherwise: A Queue has no state; a limit of 0 closes it., nodes: *gpu, quotas: {p: 0, q: {limit: 0}}, pods: {l: *p, h: *q}}
- name: W16 a leaf above its quota is safe in a department within its own
  decidedOtherwise: &levels Two queues are compared where their paths part, as in KAI. There is no setting for the level.
  nodes: *gpu
  quotas: {left: 1, p: {parent: left}, q: 1}
  pods: {l: *p, h: *q}
  says: queue left has not borrowed what the job needs
- name: W16 a leaf within its quota pays for its department
  decidedOtherwise: *levels
  nodes: *gpu
  quotas: {left: 0, p: {quota: 1, parent: left}, q: 1}
  pods: {l: *p, h: *q}
  victims: [l]
- name: W16 but only after a sibling that is above its quota
  nodes: *pair
  quotas: {left: 1, p: {quota: 1, parent: left}, r: {parent: left}, q: 1}
  pods: {l: {<<: *p, started: 1}, over: {<<: *p, queue: r}, h: *q}
  victims: [over]
- name: W17 nobody goes on a node that fails in the end
  nodes: {a: {cpu: 2}, b: {cpu: 1}}
  pods: {l1: *l, x: {runs: a, priority: 9, ports: [80]}, l2: {runs: b, priority: 5}, h: {priority: 9, ports: [80]}}
  victims: [l2]
- {name: W19 only a device is lacking, nodes: *gpu, pods: {k: *l, l: *p, h: {priority: 9, gpus: 1}}, victims: [l]}
- name: W20 the member that may preempt does
  nodes: *gpu
  quotas: {p: 0, q: 1}
  groups: {g: {min: 1, queue: q}}
  pods: {l: *p, f: {gpus: 1, group: g, spec: *never}, h: {gpus: 1, group: g}}
  victims: [l]
- name: W22 a class without a quota is not limited
  nodes: *one
  slices: [{driver: b, devices: [d]}]
  quotas: {p: {limit: 0}}
  pods: {h: {queue: p, wants: [{name: r, class: b}]}}
  placed: [h]
- name: W23 a shared claim counts once
  nodes: *pair
  quotas: {p: {limit: 1}}
  claims: {c: [r]}
  pods: {h: &user {queue: p, claims: [c]}, i: *user}
  placed: [h, i]
- {name: W24 a huge count, nodes: *gpu, quotas: {p: {limit: 1}}, pods: {l: *p, h: {<<: *ask, priority: 9, gpus: 9223372036854775807}}}

- name: X6 within its min-runtime
  nodes: *gpu
  quotas: &minute {p: {spec: {preemptMinRuntime: 60s}}}
  pods: {l: &fresh {<<: *p, started: 30}, h: &urgent {<<: *ask, priority: 9}}
  says: min-runtime
- {name: X6 after it, nodes: *gpu, quotas: *minute, pods: {l: {<<: *p, started: 61}, h: *urgent}, victims: [l]}
- {name: X6 no start time, nodes: *gpu, quotas: *minute, pods: {l: {<<: *p, status: {startTime: null}}, h: *urgent}, victims: [l]}
- name: X6 surplus has none
  nodes: *pair
  quotas: *minute
  groups: {g: {min: 1, queue: p}}
  pods: {l: {<<: *fresh, group: g, count: 2}, h: *urgent}
  victims: [l-01]

- name: F30 quota of one kind of device is reclaimed while another kind is borrowed
  nodes: {a: {gpus: 3, has: {example.com/cheap: 6}}}
  quotas: {p: 3, q: {spec: {deviceResources: [{name: example.com/cheap, deviceClasses: [b], quota: 6}]}}}
  pods: {own: {<<: *p, gpus: 2}, cheap: {runs: a, queue: p, asks: {example.com/cheap: 5}}, l: {<<: *q, runs: a}, h: *ask}
  victims: [l]
- name: K9 a used-up quota of memory does not hinder a job that asks for none
  nodes: &cohort {a: {cpu: 12, memory: 6G}}
  quotas: &halves
    p: &half {resources: {cpu: {quota: 6000, limit: 12000, overQuotaWeight: 1}, memory: {quota: 3000, limit: 6000, overQuotaWeight: 1}}}
    q: *half
  pods:
    own: {runs: a, queue: p, cpu: 3, memory: 3G}
    l: {runs: a, queue: q, cpu: 3, priority: 1}
    m: {runs: a, queue: q, cpu: 6, priority: 2}
    h: {queue: p, cpu: 3, memory: 0, priority: 2}
  victims: [l]
- name: K15 a job that borrows memory reclaims cpu
  decidedOtherwise: Kueue lets a borrower evict only in its own queue. Here memory that nobody else wants is within the fair share.
  nodes: *cohort
  quotas: *halves
  pods:
    own: {runs: a, queue: p, cpu: 4}
    big: &borrower {runs: a, queue: q, cpu: 5, priority: -1}
    l1: {<<: *borrower, cpu: 1}
    l2: {<<: *borrower, cpu: 1, started: 1}
    h: {queue: p, cpu: 2, memory: 5G, priority: 1}
  victims: [l2]
