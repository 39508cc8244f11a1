# What the owner of each victim is told.
- name: a borrower is told that its queue had borrowed
  nodes: &node {a: {gpus: 4, cpu: 8}}
  quotas: {p: 4, q: 0}
  pods: {l: &l {runs: a, gpus: 4, queue: q}, h: &h {gpus: 4, queue: p}}
  victims: [l]
  told: {l: Reclaim Borrowed}
- name: so is every pod of a gang that begins within the quota
  nodes: *node
  quotas: {p: 1, q: 3}
  groups: {g: {min: 2, queue: q}}
  pods: {k: &member {runs: a, gpus: 2, group: g}, l: *member, h: {<<: *h, gpus: 1}}
  victims: [k, l]
  told: {k: Reclaim Borrowed, l: Reclaim Borrowed}
- name: a team within its quota is told of its oversold department
  nodes: *node
  quotas: {p: 2, top: 2, q: {quota: 4, parent: top}}
  pods: {k: &half {<<: *l, gpus: 2, started: 900}, l: {<<: *half, started: 60}, h: {<<: *h, gpus: 2}}
  victims: [l]
  told: {l: Reclaim ParentBorrowed}
- name: of two victims of such a team, only one had borrowed
  nodes: *node
  quotas: {p: 4, top: 0, q: {quota: 3, parent: top}}
  pods: {k: {<<: *l, gpus: 3}, l: {<<: *l, gpus: 1}, h: *h}
  victims: [k, l]
  told: {k: Reclaim ParentBorrowed, l: Reclaim Borrowed}
- name: a pod without GPUs and without a quota has borrowed nothing
  nodes: *node
  quotas: {p: 4, q: 0}
  pods: {l: {runs: a, queue: q, cpu: 7}, h: {<<: *h, cpu: 2}}
  victims: [l]
  told: {l: Reclaim}
- name: beside a reclaim, a pod of the job's own queue is told of the priority, and a moved one of the move
  nodes: {a: {gpus: 4}, b: {gpus: 4}}
  quotas: {p: 4, q: 4, r: 0}
  pods:
    k: {runs: a, gpus: 1, queue: q, moves: true, started: 60}
    l: {runs: b, gpus: 3, queue: q, started: 90000}
    o: {runs: a, gpus: 2, queue: p}
    x: {runs: a, gpus: 1, queue: r}
    h: {<<: *h, priority: 50}
  victims: [k, o, x]
  moves: {k: b}
  told: {k: Consolidate, o: Preempt Priority, x: Reclaim Borrowed}
- name: a placeholder beside a borrower is told of the priority
  nodes: *node
  quotas: {p: 4, q: 0, r: 2}
  pods: {k: {<<: *half, queue: r, priority: -5}, l: *half, h: *h}
  victims: [k, l]
  told: {k: Preempt Priority, l: Reclaim Borrowed}
- name: a job of equal priority is told of the service
  nodes: *node
  quotas: {p: 4}
  pods: {l: {<<: *l, queue: p}, h: {<<: *h, replicaOf: chat}}
  victims: [l]
  told: {l: Preempt Service}
- name: a protected job is told of the critical pod
  nodes: *node
  quotas: {p: 4, q: 4}
  pods: {l: {<<: *l, priority: 100, cpu: 8}, h: {cpu: 2, priority: 2000000000, metadata: {namespace: kube-system}}}
  victims: [l]
  told: {l: Preempt CriticalPod}
