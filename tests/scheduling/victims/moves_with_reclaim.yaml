# Each node has a small pod within its quota, and h needs a whole node.
- name: a pod moves for a job that is not preemptible
  nodes: &nodes {a: &node {gpus: 4}, b: *node}
  quotas: &quotas {p: 4, q: 4, r: 0}
  pods: &small
    k: &k {runs: a, gpus: 1, queue: q, moves: true, started: 60}
    l: &l {runs: b, gpus: 1, queue: q, moves: true, started: 90000}
    h: {gpus: 4, queue: p, priority: 100}
  victims: [k]
  says: (Consolidate)
- name: nobody moves for a job that is not preemptible and above its quota
  nodes: *nodes
  quotas: {p: 3, q: 4}
  pods: *small
- name: a borrower goes, and the pod beside it moves to idle GPUs
  nodes: *nodes
  quotas: *quotas
  pods: &lent {k: *k, l: *l, x: &x {runs: a, gpus: 3, queue: r}, h: &h {gpus: 4, queue: p}}
  victims: [k, x]
  moves: {k: b}
- name: the pod moves while the borrower beside it terminates anyway
  nodes: *nodes
  quotas: *quotas
  pods: {<<: *lent, x: {<<: *x, deleting: true}}
  victims: [k]
  says: (Consolidate)
- name: a second borrower goes to give the moved pod a place
  nodes: *nodes
  quotas: *quotas
  pods: &full {<<: *lent, y: &y {runs: b, gpus: 3, queue: r}}
  victims: [k, x, y]
  moves: {k: b}
- name: a job within its fair share combines them too
  nodes: *nodes
  quotas: {p: 0, q: 4, r: {weight: 0}}
  pods: *full
  victims: [k, x, y]
  moves: {k: b}
- name: only the cheapest borrower makes room for the moved pod
  nodes: *nodes
  quotas: *quotas
  pods: &several {<<: *lent, y: &cheap {runs: b, gpus: 1, queue: r}, z: {<<: *y, gpus: 2}}
  victims: [k, x, y]
  moves: {k: b}
- name: a budget keeps the cheapest borrower, even if budgets are best effort
  nodes: *nodes
  quotas: *quotas
  budgets: {b: 0}
  eviction: {budgets: best-effort}
  pods: {<<: *several, y: {<<: *cheap, budget: b}}
  victims: [k, x, z]
  moves: {k: b}
- name: the moved pod takes the place of a terminating pod rather than a borrower's
  nodes: *nodes
  quotas: *quotas
  pods: {<<: *several, z: {<<: *y, gpus: 2, deleting: true}}
  victims: [k, x]
  moves: {k: b}
- name: a borrowing gang frees both places
  nodes: *nodes
  quotas: *quotas
  groups: {g: {min: 2, queue: r}}
  pods: &gang {k: *k, l: *l, h: *h, x: {<<: *x, group: g}, y: {<<: *y, group: g}}
  victims: [k, x, y]
  moves: {k: b}
- name: a job with a minimum of one loses both its pods
  nodes: *nodes
  quotas: *quotas
  groups: {g: {min: 1, queue: r}}
  pods: *gang
  victims: [k, x, y]
  moves: {k: b}
- name: an elastic gang that cannot spare a second member goes as a whole
  nodes: {<<: *nodes, c: {gpus: 1, closed: true}}
  quotas: *quotas
  groups: {g: {min: 2, queue: r}}
  pods: {<<: *gang, z: {runs: c, gpus: 1, group: g}}
  victims: [k, x, y, z]
  moves: {k: b}
- name: a gang moves to two nodes for a gang
  nodes: {<<: *nodes, c: *node, d: *node}
  quotas: {p: 8, q: 8, r: 0}
  groups: {g: {min: 2, queue: q}, t: {min: 2, queue: p}}
  pods:
    j: {<<: *k, group: g}
    k: {<<: *k, group: g, runs: b}
    l: {<<: *l, gpus: 3, runs: {c: 1, d: 1}}
    v: {<<: *cheap, runs: c}
    w: {<<: *cheap, runs: d}
    x: *x
    y: *y
    h: {<<: *h, group: t}
    i: {<<: *h, group: t}
  victims: [j, k, v, w, x, y]
  moves: {j: c, k: d}
  placed: [h, i]
- name: a queue loses its excess, and its next pod moves
  nodes: *nodes
  quotas: {p: 4, q: 4}
  pods: {j: {<<: *k, gpus: 2}, k: {<<: *k, gpus: 2, started: 99}, l: {<<: *l, gpus: 2, priority: 100}, h: *h}
  victims: [j, k]
  moves: {k: b}
- name: a pod without GPUs goes, and the pod beside it moves
  nodes: *nodes
  quotas: *quotas
  pods: {<<: *small, x: {runs: a, queue: r, cpu: 7}, h: {<<: *h, cpu: 2}}
  victims: [k, x]
  moves: {k: b}
- name: nobody moves where reclaim alone makes room
  nodes: {<<: *nodes, c: *node}
  quotas: *quotas
  pods: {<<: *full, z: {<<: *x, runs: c, gpus: 4}}
  victims: [z]
- name: no queue loses its quota to give a moved pod a place
  nodes: *nodes
  quotas: {p: 4, q: 4, r: 3}
  pods: *full
- name: no borrower goes if the move loses too much work
  nodes: *nodes
  quotas: *quotas
  pods: {<<: *full, k: {<<: *l, runs: a}}
- name: no borrower goes if the other pod would not come back
  nodes: *nodes
  quotas: *quotas
  pods: {<<: *full, k: {<<: *k, moves: false}}
- name: no borrower goes if the other pod has a higher priority
  nodes: *nodes
  quotas: *quotas
  pods: {<<: *full, k: {<<: *k, priority: 60}}
- name: no borrower goes if the other pod is not to be disrupted
  nodes: *nodes
  quotas: *quotas
  pods: {<<: *full, k: {<<: *k, metadata: {annotations: {karpenter.sh/do-not-disrupt: "true"}}}}
- name: no borrower goes if the other pod is within its minimum runtime
  nodes: *nodes
  quotas: {<<: *quotas, q: {quota: 4, spec: {reclaimMinRuntime: 1h}}}
  pods: *full
- name: no borrower goes if the other pod is within its minimum runtime for moves
  nodes: *nodes
  quotas: {<<: *quotas, q: {quota: 4, spec: {consolidationMinRuntime: 1h}}}
  pods: *full
- name: no borrower goes if one budget has to cover both, and is respected
  nodes: *nodes
  quotas: *quotas
  budgets: {b: 1}
  eviction: {budgets: respect}
  pods: &guarded {<<: *full, x: {<<: *x, budget: b}, y: {<<: *y, budget: b}}
- name: by default both go against it
  nodes: *nodes
  quotas: *quotas
  budgets: {b: 1}
  pods: *guarded
  victims: [k, x, y]
  borrowed: [x, y]
  moves: {k: b}
- name: so they do if budgets are best effort
  nodes: *nodes
  quotas: *quotas
  budgets: {b: 1}
  eviction: {budgets: best-effort}
  pods: *guarded
  victims: [k, x, y]
  borrowed: [x, y]
  moves: {k: b}
- name: no pod moves against its budget, even beside a borrower that goes against it
  nodes: *nodes
  quotas: *quotas
  budgets: {b: 0}
  pods: {<<: *lent, k: {<<: *k, budget: b}, l: {<<: *l, budget: b}, x: {<<: *x, budget: b}}
- name: no borrower goes if consolidation is off
  nodes: *nodes
  quotas: *quotas
  eviction: {consolidation: false}
  pods: *full
