- name: reclaim stops at the other queue's quota
  nodes: {a: {gpus: 2}}
  quotas: {p: 1, q: 1}
  pods: {l1: &p {runs: a, gpus: 1, queue: p}, l2: {<<: *p, started: 1}, h: &q {gpus: 1, queue: q}, i: *q}
  victims: [l2]
  says: (Reclaim)
- name: priority does not cross queues
  nodes: {a: {gpus: 1}}
  quotas: {p: 1, q: 0}
  pods: {l: *p, h: {<<: *q, priority: 9}}
  says: "reclaim: queue q would hold 1 gpu"
- name: the consumers of a shared claim are reclaimed together
  nodes: {a: {gpus: 1}}
  quotas: {p: 0, q: 1}
  claims: {c: {has: [a/g0], users: [l1, l2]}}
  pods: {l1: &user {runs: a, claims: [c], queue: p}, l2: *user, h: *q}
  victims: [l1, l2]
- name: a gang takes from two queues what each has above its quota
  nodes: {a: {gpus: 4}}
  quotas: {p: 1, r: 1, q: 2}
  groups: {g: {min: 2, queue: q}}
  pods: {p1: *p, p2: *p, r1: &r {<<: *p, queue: r}, r2: *r, h: &member {gpus: 1, group: g}, i: *member}
  victims: [p1, r1]
  placed: [h, i]
- name: at its limit a queue preempts its own pod on another node
  nodes: {a: {gpus: 1}, b: {gpus: 1, labels: {zone: z}}}
  quotas: {p: {limit: 1}}
  pods: {l: *p, h: {gpus: 1, queue: p, priority: 9, selector: {zone: z}}}
  victims: [l]
  placed: {h: b}
- name: consolidation moves a pod
  nodes: &halves {a: {gpus: 2}, b: {gpus: 2}}
  quotas: {p: 4}
  pods: &scattered {bare: *p, l: {<<: *p, runs: b, moves: true}, h: {gpus: 2, queue: p}}
  victims: [l]
  says: (Consolidate)
- {name: consolidation switched off, eviction: {consolidation: false}, nodes: *halves, quotas: {p: 4}, pods: *scattered}
- {name: no consolidation without queues, nodes: *halves, pods: *scattered}
- name: a pod without another place is not moved
  nodes: {a: {gpus: 3}, b: {gpus: 3}}
  quotas: {p: 6}
  pods: {l1: &two {<<: *p, gpus: 2, moves: true}, l2: {<<: *two, runs: b}, h: {gpus: 2, queue: p}}
  says: "without another place: 1"
- name: a gang moves as a whole
  nodes: *halves
  quotas: {p: 4}
  groups: {g: {min: 2, queue: p}}
  pods: {l1: &moved {runs: a, gpus: 1, group: g, moves: true}, l2: {<<: *moved, runs: b}, h: {gpus: 2, queue: p}}
  victims: [l1, l2]
- name: a moved pod gets a new ephemeral volume
  nodes: {a: {gpus: 2, labels: {zone: z1}}, b: {gpus: 2, labels: {zone: z2}}}
  quotas: {p: 4}
  storageClasses: {std: {}}
  pvs: {v: {claim: l-tmp, at: {zone: z2}, spec: {claimRef: {uid: uid-l-tmp}}}}
  pvcs: {l-tmp: {pv: v, of: l}}
  pods: {bare: *p, l: {<<: *p, runs: b, moves: true, volumes: [{scratch: tmp}]}, h: {gpus: 2, queue: p}}
  victims: [l]
- name: a queue does not reclaim with the share of a pod that is being moved
  nodes: {a: {gpus: 2}, b: {gpus: 2}, c: {gpus: 1}}
  quotas: {p: {quota: 1, weight: 0}, q: 1, r: 2}
  pods:
    {q1: {runs: a, gpus: 1, queue: q}, q2: {runs: c, gpus: 1, queue: q}, l: {<<: *p, runs: b, moves: true},
     h: {gpus: 2, queue: r}, more: {gpus: 1, queue: p}}
  victims: [l]
- name: a job preempts on another node just enough to reclaim within its quota
  nodes: &zoned {a: {gpus: 4}, b: {gpus: 4, labels: {zone: z}}}
  quotas: &lent {p: {quota: 5, weight: 0}, q: 0}
  pods: &beside
    k: *p
    l: {<<: *p, started: 1}
    guest: &guest {runs: b, gpus: 1, queue: q}
    h: &firm {gpus: 4, queue: p, priority: 100, selector: {zone: z}}
  victims: [guest, l]
  says: (Reclaim)
  placed: {h: b}
- name: with a weight it needs no quota against a pod that could use the idle GPUs
  nodes: *zoned
  quotas: {p: 5, q: 0}
  pods: *beside
  victims: [guest]
- name: a small pod is put back if a larger one frees the quota
  nodes: *zoned
  quotas: *lent
  pods: {<<: *beside, k: {<<: *p, gpus: 2, priority: 1}}
  victims: [guest, k]
- name: a gang frees the quota as a whole
  nodes: *zoned
  quotas: *lent
  groups: {g: {min: 2, queue: p}}
  pods: {<<: *beside, k: &ours {runs: a, gpus: 1, group: g}, l: *ours}
  victims: [guest, k, l]
- name: a pod that a budget protects frees no quota
  nodes: *zoned
  quotas: *lent
  budgets: {b: 0}
  pods: {<<: *beside, l: {<<: *p, started: 1, budget: b}}
  victims: [guest, k]
- name: nobody goes if a budget lets too little of the quota be freed
  nodes: *zoned
  quotas: {p: {quota: 4, weight: 0}, q: 0}
  budgets: {b: 1}
  pods: {<<: *beside, k: &guarded {<<: *p, budget: b}, l: *guarded}
- name: no quota is freed for a job that would still not fit
  nodes: *zoned
  quotas: *lent
  pods: {<<: *beside, firm: {<<: *guest, priority: 100}}
- name: no quota is freed where reclaim alone finds a place
  nodes: *zoned
  quotas: {p: 6, q: 0}
  pods: *beside
  victims: [guest]
- name: no quota is freed for a preemptible job, which its victim could evict in turn
  nodes: *zoned
  quotas: {p: 4, q: 0}
  pods: {l: {<<: *p, gpus: 3}, guest: {<<: *guest, gpus: 2}, h: {<<: *firm, priority: 9}}
