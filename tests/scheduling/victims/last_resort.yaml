# Queue q has borrowed what h needs for the quota of p, and has written budgets.
- name: a budget keeps no borrowed GPUs from a job within its quota
  nodes: &node {a: {gpus: 4}}
  quotas: &even {p: 2, q: 2}
  budgets: &none {b: 0}
  pods: &lent
    k: &guarded {runs: a, gpus: 2, queue: q, budget: b, started: 900}
    l: &young {<<: *guarded, started: 1}
    h: &h {gpus: 2, queue: p}
  victims: [l]
  borrowed: [l]
- name: it does if budgets are respected
  eviction: {budgets: respect}
  nodes: *node
  quotas: *even
  budgets: *none
  pods: *lent
  says: protected by PodDisruptionBudget default/b
- name: it keeps them from a job that has only a fair share
  nodes: *node
  quotas: {p: 0, q: 0}
  budgets: *none
  pods: *lent
  says: protected by PodDisruptionBudget default/b
- name: it keeps them from a team within its quota whose department has none left
  nodes: *node
  quotas: {top: 0, p: {quota: 2, parent: top}, q: 0}
  budgets: *none
  pods: *lent
  says: protected by PodDisruptionBudget default/b
- name: it keeps them from a team above its quota whose department has some left
  nodes: *node
  quotas: {top: 2, p: {quota: 0, parent: top}, q: 2}
  budgets: *none
  pods: *lent
  says: protected by PodDisruptionBudget default/b
- name: it keeps them from a guest
  nodes: *node
  quotas: {q: 0}
  budgets: *none
  pods: {<<: *lent, h: {gpus: 2, priority: 9, metadata: &guest {annotations: {dra-scheduler.dev/guest: "true"}}}}
- name: guests lose what they have above the remainder
  nodes: *node
  quotas: {p: 2}
  budgets: *none
  pods: {k: &visitor {runs: a, gpus: 2, budget: b, started: 900, metadata: *guest}, l: {<<: *visitor, started: 1}, h: *h}
  victims: [l]
  borrowed: [l]
- name: any borrower without a budget goes first, however much it loses
  nodes: *node
  quotas: *even
  budgets: *none
  pods: {<<: *lent, k: {<<: *guarded, budget: none, priority: 50, started: 90000}}
  victims: [k]
- name: so does the job's own lower priority
  nodes: *node
  quotas: {p: 4, q: 0}
  budgets: *none
  pods: {<<: *lent, k: {runs: a, gpus: 2, queue: p}, h: {<<: *h, priority: 9}}
  victims: [k]
- name: so does a move
  nodes: {a: {gpus: 2}, b: {gpus: 2}, c: {gpus: 1}}
  quotas: {p: 2, q: 0, r: 1}
  budgets: *none
  pods: {l: *young, m: {runs: b, gpus: 1, queue: r, moves: true, started: 1}, h: *h}
  victims: [m]
  says: (Consolidate)
- name: so does the wait for a pod that terminates
  nodes: *node
  quotas: {p: 2, q: 0}
  budgets: *none
  pods: {<<: *lent, k: {<<: *guarded, deleting: true}}
  placed: [h]
- name: what is within the quota stays, and the budget is not blamed
  nodes: {a: {gpus: 6}}
  quotas: {p: 4, q: 4}
  budgets: *none
  pods: {<<: *lent, m: *guarded, h: {<<: *h, gpus: 4}}
  says: queue q would fall below its quota
- name: a gang that begins above the quota goes as a whole
  nodes: *node
  quotas: *even
  budgets: *none
  groups: &gang {g: {min: 3, queue: q}}
  pods: {k: &member {runs: a, gpus: 2, group: g, budget: b}, l: *member, m: {<<: *member, gpus: 0}, h: *h}
  victims: [k, l, m]
  borrowed: [k, l, m]
- name: two borrowed pods go rather than one that takes its queue below the quota
  nodes: {a: {gpus: 6}}
  quotas: {p: 2, q: 4}
  budgets: *none
  pods: {k: &small {<<: *guarded, gpus: 1}, l: *small, m: {<<: *young, gpus: 4}, h: *h}
  victims: [k, l]
  borrowed: [k, l]
- name: only as many go against the budget as have to
  nodes: *node
  quotas: *even
  budgets: *none
  pods: {k: {<<: *small, budget: none, started: 90000}, l: {<<: *small, started: 1}, m: *small, n: *small, h: *h}
  victims: [k, l]
  borrowed: [l]
- name: all victims of an exceeded budget may be deleted, since any may come last
  nodes: *node
  quotas: *even
  budgets: {b: 1}
  pods: {k: &new {<<: *young, gpus: 1}, l: *new, m: *small, n: *small, h: *h}
  victims: [k, l]
  borrowed: [k, l]
- name: several budgets keep no more than one
  nodes: *node
  quotas: *even
  budgets: {b: 9}
  objects:
    c: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: c, namespace: default}, spec: {selector: {}}}
  pods: *lent
  victims: [l]
  borrowed: [l]
- name: a borrower goes against its budget beside the job's own lower priority
  nodes: *node
  quotas: &all {p: 6, q: 0}
  budgets: {b: 0, own: 1}
  pods: &mixed {k: &own {runs: a, gpus: 2, queue: p, budget: own}, l: *young, h: {gpus: 4, queue: p, priority: 9}}
  victims: [k, l]
  borrowed: [l]
- name: the own pod's budget holds beside it
  nodes: *node
  quotas: *all
  budgets: {b: 0, own: 0}
  pods: *mixed
  says: protected by PodDisruptionBudget default/own
- name: a budget of both holds, since the own pod would help to exceed it
  nodes: *node
  quotas: *all
  budgets: {b: 1}
  pods: {<<: *mixed, k: {<<: *own, budget: b}}
  says: protected by PodDisruptionBudget default/b
- name: a placeholder above its queue's quota is borrowed
  nodes: *node
  quotas: *even
  budgets: *none
  pods: {<<: *lent, l: {<<: *young, priority: -10}}
  victims: [l]
  borrowed: [l]
- name: a placeholder within it is not
  nodes: *node
  quotas: {p: 2, q: 4}
  budgets: *none
  pods: {<<: *lent, l: {<<: *young, priority: -10}}
- name: a budget holds against a job that reclaims only cpu
  nodes: {a: {cpu: 4}}
  quotas: {p: &cpus {resources: {cpu: {quota: 2000}}}, q: *cpus}
  budgets: *none
  pods: {k: &cpu {runs: a, cpu: 2, queue: q, budget: b}, l: *cpu, h: {cpu: 2, queue: p}}
  says: protected by PodDisruptionBudget default/b
- name: a minimum runtime still holds
  nodes: *node
  quotas: {p: 2, q: {quota: 2, spec: {reclaimMinRuntime: 2h}}}
  budgets: *none
  pods: *lent
  says: within the min-runtime
- name: a service takes no part of the remaining nodes against a budget
  nodes: &halved {a: {gpus: 4}, b: {gpus: 4, spec: {unschedulable: true}}}
  quotas: {p: 4, q: 4}
  budgets: *none
  pods: &serving {k: {<<: *guarded, moves: true}, l: {<<: *young, moves: true}, h: {<<: *h, replicaOf: chat}}
  says: protected by PodDisruptionBudget default/b
- name: it does within one
  nodes: *halved
  quotas: {p: 4, q: 4}
  budgets: {b: 1}
  pods: *serving
  victims: [l]
