# Victims on different grounds for one job, and the sets that are preferred as a whole.
- name: a lower priority of its own queue goes, and another queue's small pod moves
  nodes: &two {a: &node {gpus: 4}, b: *node}
  quotas: &quotas {p: 8, q: 4}
  pods: &own
    k: &k {runs: a, gpus: 1, queue: q, moves: true, started: 60}
    l: {runs: b, gpus: 3, queue: q, started: 90000}
    o: &o {runs: a, gpus: 3, queue: p}
    h: &h {gpus: 4, queue: p, priority: 50}
  victims: [k, o]
  moves: {k: b}
- name: that also makes room under its queue's limit
  nodes: *two
  quotas: {p: {quota: 4, limit: 4}, q: 4}
  pods: *own
  victims: [k, o]
  moves: {k: b}
- name: the moved pod takes the place of a lower priority of the job's queue
  nodes: *two
  quotas: *quotas
  pods: {<<: *own, m: {<<: *o, runs: b, gpus: 1}}
  victims: [k, m, o]
  moves: {k: b}
- name: an equal priority of its own queue stays, so nobody moves
  nodes: *two
  quotas: *quotas
  pods: {<<: *own, o: {<<: *o, priority: 50}}
- name: nobody moves for a preemption that takes the queue above its share while another is short
  nodes: *two
  quotas: {p: 3, q: 5}
  pods: {<<: *own, w: {gpus: 1, queue: q, selector: {kubernetes.io/hostname: a}, spec: {preemptionPolicy: Never}}}
- name: a borrower, a lower priority and a move together
  nodes: *two
  quotas: {p: 4, q: 4, r: 0}
  pods: {<<: *own, o: {<<: *o, gpus: 2}, x: &x {runs: a, gpus: 1, queue: r}}
  victims: [k, o, x]
  moves: {k: b}
- name: within its quota a job takes borrowed room before a second pod of its own queue
  nodes: &one {a: *node}
  quotas: {p: 8, r: 0}
  pods: {m: {<<: *o, gpus: 1, started: 60}, n: {<<: *o, gpus: 1, started: 90}, o: {<<: *o, gpus: 1, started: 120}, x: {<<: *x, started: 9000}, h: {<<: *h, gpus: 2}}
  victims: [m, x]
- name: a gang goes in place of one pod if that leaves their queue its quota
  nodes: &large {a: {gpus: 8}}
  quotas: &tight {p: 3, q: 5}
  groups: &gang {g: {min: 2, queue: q}}
  pods: &sizes
    big: &big {runs: a, gpus: 4, queue: q, started: 60}
    g0: &member {runs: a, gpus: 1, group: g, started: 9000}
    g1: *member
    s: {runs: a, gpus: 1, queue: q, priority: 100}
    h: {gpus: 3, queue: p}
  victims: [g0, g1]
- name: the queue falls below its quota if no other victims would do
  nodes: *large
  quotas: *tight
  groups: *gang
  budgets: {b: 0}
  pods: {<<: *sizes, g0: {<<: *member, budget: b}}
  victims: [big]
- name: no higher priority goes for the quota, since it would preempt the lower one
  nodes: *large
  quotas: *tight
  pods:
    big: *big
    t: {<<: *big, gpus: 2, priority: 50, moves: true}
    s: {<<: *big, gpus: 1, priority: 100, moves: true}
    h: {gpus: 3, queue: p}
  victims: [big]
- name: a higher priority goes for the quota if nothing replaces it
  nodes: *large
  quotas: *tight
  pods: {big: *big, t: {<<: *big, gpus: 2, priority: 50}, s: {<<: *big, gpus: 1, priority: 100}, h: {gpus: 3, queue: p}}
  victims: [t]
- name: another borrower goes where only a higher priority would leave the queue its quota
  nodes: {a: {gpus: 8}, b: *node}
  quotas: {p: 3, q: 5, r: 0}
  pods:
    big: *big
    t: {<<: *big, gpus: 2, priority: 50}
    s: {<<: *big, gpus: 1, priority: 100}
    x: {runs: b, gpus: 4, queue: r, priority: 60}
    h: {gpus: 3, queue: p}
  victims: [x]
- name: a queue loses only its excess, and a pod within its quota moves
  nodes: {a: {gpus: 8}, b: {gpus: 8}}
  quotas: {p: 8, q: 8}
  pods:
    k: {<<: *k, gpus: 4}
    l: {runs: b, gpus: 4, queue: q, started: 9000}
    x: {runs: b, gpus: 1, queue: q, started: 9000}
    h: {gpus: 8, queue: p}
  victims: [k, x]
  moves: {k: b}
- name: of two equal borrowers the one with the shorter grace period goes
  nodes: *two
  quotas: &lent {p: 4, r: 0}
  pods: {x: &whole {runs: a, gpus: 4, queue: r, started: 600}, y: {<<: *whole, runs: b, started: 590, grace: 120}, h: &plain {gpus: 4, queue: p}}
  victims: [x]
- name: a minute of grace does not outweigh hours of work
  nodes: *two
  quotas: *lent
  pods: {x: {<<: *whole, started: 9000}, y: {<<: *whole, runs: b, grace: 90}, h: *plain}
  victims: [y]
- name: within its quota a job does not wait an hour to save a day's work
  nodes: *two
  quotas: *lent
  pods: &slow {x: {<<: *whole, started: 90000}, y: &hour {<<: *whole, runs: b, grace: 3600}, h: *plain}
  victims: [x]
- name: above its quota it does
  nodes: *two
  quotas: {p: 0, r: 0}
  pods: *slow
  eviction: {reclaimDelaySeconds: 0}
  victims: [y]
- name: of two slow victims the far quicker goes
  nodes: *two
  quotas: *lent
  pods: {x: {<<: *whole, started: 90000, grace: 900}, y: *hour, h: *plain}
  victims: [x]
- name: a quick victim stays if its replacement would preempt the slow one
  nodes: *two
  quotas: *lent
  pods: {x: {<<: *whole, priority: 50, moves: true}, y: *hour, h: *plain}
  victims: [y]
- name: a quick victim of a higher priority is not ended for good to save a wait
  nodes: *two
  quotas: *lent
  pods: {x: {<<: *whole, priority: 50}, y: *hour, h: *plain}
  victims: [y]
- name: no service stops to save a wait
  nodes: *two
  quotas: *lent
  pods: {x: {<<: *whole, replicaOf: web, is: preemptible}, y: {<<: *hour, moves: true}, h: *plain}
  victims: [y]
- name: its own queue's work does not go in place of a slow borrower
  nodes: *two
  quotas: {p: 8, r: 0}
  pods: {o: {<<: *o, gpus: 4}, y: *hour, h: *h}
  victims: [y]
- name: a slow borrower goes rather than a quick pod that its queue's quota covers in part
  nodes: {a: {gpus: 8}, b: *node}
  quotas: {p: 4, r: 8}
  pods: {x: {<<: *whole, gpus: 8}, y: *hour, h: *plain}
  victims: [y]
- name: a pod that is slow to leave is not moved where a borrower can go at once
  nodes: {a: *node, b: *node, c: {gpus: 3}}
  quotas: {p: 4, q: 4, r: 0}
  pods: {k: {<<: *k, grace: 1200}, x: {<<: *whole, runs: b}, z: {runs: c, gpus: 2, queue: q, priority: 100}, h: *plain}
  victims: [x]
