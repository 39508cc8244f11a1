# Pods without devices have the cpu or memory that a job needs beside idle GPUs.
- name: a pod without GPUs goes for a job within its GPU quota
  nodes: &node {a: &a {gpus: 4, cpu: 8, memory: 32Gi}}
  quotas: &quotas {p: 4, q: 0}
  pods: &pods
    k: &old {runs: a, queue: q, cpu: 4, started: 900}
    l: &young {runs: a, queue: q, cpu: 4, started: 60}
    h: &h {gpus: 4, queue: p, cpu: 2}
  victims: [l]
  says: (Reclaim)
- name: a limit of 0 GPUs makes no pod a job with GPUs
  nodes: *node
  quotas: *quotas
  pods: {<<: *pods, l: {<<: *young, asks: {nvidia.com/gpu: 0}}}
  victims: [l]
- name: it goes for its memory too
  nodes: *node
  quotas: *quotas
  pods: {l: {<<: *young, memory: 30Gi}, h: {<<: *h, memory: 8Gi}}
  victims: [l]
- name: it goes for a job that is not preemptible
  nodes: *node
  quotas: *quotas
  pods: {<<: *pods, h: {<<: *h, priority: 100}}
  victims: [l]
- name: it goes together with a borrower of the GPUs
  nodes: *node
  quotas: {p: 4, q: 0, r: 0}
  pods: {l: {<<: *young, cpu: 7}, b: {runs: a, queue: r, gpus: 4}, h: *h}
  victims: [b, l]
- name: it goes together with a lower priority of the job's queue
  nodes: *node
  quotas: *quotas
  pods: {l: {<<: *young, cpu: 7}, b: {runs: a, queue: p, gpus: 4}, h: {<<: *h, priority: 9}}
  victims: [b, l]
- name: an older pod that can move to a node without GPUs spares one that would be lost
  nodes: {a: *a, c: {cpu: 4}}
  quotas: *quotas
  pods: {<<: *pods, k: {<<: *old, moves: true}}
  victims: [k]
  says: (Consolidate)
- name: it moves to a node that lacks the job's device plugin
  nodes: {a: {cpu: 8, has: {example.com/card: 4}}, c: {cpu: 4}}
  quotas: *quotas
  pods: {k: {<<: *old, moves: true}, l: *young, h: {queue: p, cpu: 2, asks: {example.com/card: 4}}}
  victims: [k]
  says: (Consolidate)
- name: it stays for a job that borrows GPUs
  nodes: *node
  quotas: {p: 3, q: 0}
  pods: *pods
- name: it stays for a job without GPUs
  nodes: *node
  quotas: *quotas
  pods: {<<: *pods, h: {queue: p, cpu: 2}}
- name: it stays for a job above its own cpu quota, from which it could take the place back
  nodes: *node
  quotas: {p: {quota: 4, resources: {cpu: {quota: 1000, limit: -1, overQuotaWeight: 1}}}, q: 0}
  pods: {l: {<<: *young, cpu: 7}, h: *h}
- name: a written cpu quota is a guarantee
  nodes: *node
  quotas: {p: 4, q: {resources: {cpu: {quota: 8000, limit: -1}}}}
  pods: *pods
- name: a written cpu quota of -1 is a guarantee
  nodes: *node
  quotas: {p: 4, q: &unlimited {resources: {cpu: {quota: -1, limit: -1}}}}
  pods: *pods
- name: the cpu quota of a department guards its teams against other departments
  nodes: *node
  quotas: {p: 4, d: *unlimited, q: {parent: d}}
  pods: *pods
- name: the cpu quota of a department does not guard its teams against each other
  nodes: *node
  quotas: {d: {<<: *unlimited, quota: 4}, p: {quota: 4, parent: d}, q: {parent: d}}
  pods: *pods
  victims: [l]
- name: below a department that omits cpu, a team loses what is above its cpu quota
  nodes: *node
  quotas: &half {p: 4, d: 0, q: {parent: d, resources: {cpu: {quota: 4000, limit: -1}}}}
  pods: *pods
  victims: [l]
- name: below a department that omits cpu, a team keeps its cpu quota
  nodes: *node
  quotas: *half
  pods: {<<: *pods, h: {<<: *h, cpu: 6}}
- name: a pod without GPUs stays if it is not preemptible
  nodes: *node
  quotas: *quotas
  pods: {<<: *pods, l: {<<: *young, priority: 100}}
  victims: [k]
- name: a pod without GPUs stays for its budget
  nodes: *node
  quotas: *quotas
  budgets: {b: 0}
  pods: {<<: *pods, l: {<<: *young, budget: b}}
  victims: [k]
- name: a pod without GPUs stays for its minimum runtime
  nodes: *node
  quotas: {p: 4, q: {spec: {reclaimMinRuntime: 10m}}}
  pods: *pods
  victims: [k]
- name: a pod within its GPU quota keeps its cpu
  nodes: *node
  quotas: {p: 3, q: 1}
  pods: {l: {<<: *young, cpu: 8, gpus: 1}, h: {<<: *h, gpus: 3}}
- name: a gang without GPUs goes as a whole for a gang with GPUs
  nodes: {a: *a, b: *a, c: {cpu: 8}}
  quotas: {p: 8, q: 0}
  groups: {g: {min: 2, queue: q}, t: {min: 2, queue: p}}
  pods:
    k: &member {runs: a, cpu: 8, group: g}
    l: {<<: *member, runs: c}
    h: &worker {gpus: 4, group: t}
    i: *worker
  victims: [k, l]
  placed: [h, i]
- name: the member without GPUs of a job with GPUs stays, even as its surplus
  nodes: {a: *a, b: *a}
  quotas: {p: 4, q: 4}
  groups: {g: {min: 1, queue: q}}
  pods: {k: *member, l: {runs: b, gpus: 4, group: g}, h: *h}
- name: a launcher stays while its worker waits for GPUs
  nodes: *node
  quotas: *quotas
  groups: {g: {min: 1, queue: q}}
  pods: {k: *member, l: {gpus: 4, group: g}, h: *h}
- name: a driver stays until it is known what its executors ask for
  nodes: *node
  quotas: *quotas
  pods: {<<: *pods, l: {<<: *young, labels: {spark-role: driver, spark-app-selector: app}}}
  victims: [k]
