# A pod of negative priority keeps room for others. No quota protects it.
- name: a placeholder within its quota goes for a borrower
  nodes: &one {a: {gpus: 2}}
  quotas: &quotas {p: 0, q: 2}
  pods: {l: &placeholder {runs: a, gpus: 2, queue: q, priority: -10}, h: &h {gpus: 1, queue: p}}
  victims: [l]
  says: (Preempt)
- name: a placeholder goes for a guest
  nodes: *one
  quotas: *quotas
  pods: {l: *placeholder, h: {gpus: 1, metadata: &guest {annotations: {dra-scheduler.dev/guest: "true"}}}}
  victims: [l]
- name: a placeholder goes although it is a guest
  nodes: *one
  quotas: *quotas
  pods: {l: {runs: a, gpus: 2, priority: -10, metadata: *guest}, h: *h}
  victims: [l]
- name: a placeholder goes before a borrower
  nodes: {a: {gpus: 2}, b: {gpus: 1}}
  quotas: {p: 1, q: 2, r: 0}
  pods: {l: *placeholder, borrower: {runs: b, gpus: 1, queue: r, started: 1}, h: *h}
  victims: [l]
- name: a placeholder goes together with a borrower
  nodes: {a: {gpus: 3}, b: {gpus: 2}}
  quotas: {p: 3, q: 2, r: 0}
  pods: {l: *placeholder, borrower: {runs: a, gpus: 1, queue: r}, h: {gpus: 3, queue: p}}
  victims: [borrower, l]
- name: a placeholder that is marked non-preemptible stays
  nodes: *one
  quotas: *quotas
  pods: {l: {<<: *placeholder, is: non-preemptible}, h: *h}
- name: a placeholder within its quota evicts no borrower, which would take the place back
  nodes: *one
  quotas: *quotas
  pods: {l: {runs: a, gpus: 2, queue: p}, h: {gpus: 2, queue: q, priority: -10}}
  says: not evicted for a placeholder
- name: equal placeholders keep their quotas
  nodes: *one
  quotas: *quotas
  pods: {l: *placeholder, h: {<<: *h, priority: -10}}
- name: a negative priority that is protected is no placeholder, and reclaims
  nodes: *one
  quotas: *quotas
  pods: {l: {runs: a, gpus: 2, queue: p}, h: {gpus: 2, queue: q, priority: -10, is: non-preemptible}}
  victims: [l]
- name: a placeholder does not make a borrower of real work within the quota
  nodes: {a: {gpus: 2}, b: {gpus: 2, labels: {zone: z}}}
  quotas: {p: 2, q: 2}
  pods: {l: *placeholder, real: {runs: b, gpus: 2, queue: q}, h: {<<: *h, selector: {zone: z}}}
- name: a placeholder of its own queue does not keep a job from reclaiming its quota
  nodes: {a: {gpus: 2}, b: {gpus: 2, labels: {zone: z}}, c: {gpus: 1}}
  quotas: {p: 2, q: 2}
  pods:
    l: *placeholder
    borrower: {runs: b, gpus: 1, queue: p, started: 1}
    owner: {runs: b, gpus: 1, queue: p, is: non-preemptible}
    elsewhere: {runs: c, gpus: 1, queue: p, is: non-preemptible}
    h: {gpus: 1, queue: q, selector: {zone: z}}
  victims: [borrower]
