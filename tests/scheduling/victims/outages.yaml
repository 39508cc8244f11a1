# The pod that should go has the most work to lose.
- name: training that comes back goes first
  nodes: {a: {gpus: 5}}
  pods:
    t: &training {runs: a, gpus: 1, moves: true, started: 900}
    r: &older {runs: a, gpus: 1, replicaOf: web, is: preemptible, started: 80}
    s: &replica {runs: a, gpus: 1, replicaOf: web, is: preemptible, started: 70}
    e: &final {runs: a, gpus: 1, started: 60}
    o: &only {runs: a, gpus: 1, replicaOf: chat, is: preemptible, started: 50}
    h: &h {gpus: 1, priority: 9}
  victims: [t]
- name: a surplus replica goes second
  nodes: {a: {gpus: 5}}
  pods: &all {t: *training, r: *older, s: *replica, e: *final, o: *only, h: &two {gpus: 2, priority: 9}}
  victims: [s, t]
- name: work that never comes back goes before the second of two replicas
  nodes: {a: {gpus: 5}}
  pods: {<<: *all, h: {gpus: 3, priority: 9}}
  victims: [e, s, t]
- name: last replicas go if nothing else is left
  nodes: {a: {gpus: 5}}
  pods: {<<: *all, h: {gpus: 5, priority: 9}}
  victims: [e, o, r, s, t]
- name: one service stops rather than two
  nodes: {a: {gpus: 2}, b: {gpus: 2}}
  pods: {o: *only, s: *replica, x: {runs: b, gpus: 2, replicaOf: large, is: preemptible}, h: *two}
  victims: [x]
- name: a node with all replicas is spared
  nodes: {a: {gpus: 2}, b: {gpus: 2}}
  pods: {r: *older, s: *replica, e: {runs: b, gpus: 2}, h: *two}
  victims: [e]
- name: priority counts before an outage
  nodes: {a: {gpus: 2}}
  pods: {t: {<<: *training, priority: 1}, o: *only, h: *h}
  victims: [o]
- name: a replica that is not ready is no cover
  nodes: {a: {gpus: 2}}
  pods: {r: {<<: *older, status: &unready {conditions: [{type: Ready, status: "False"}]}}, s: *replica, h: *h}
  victims: [r]
- name: a replica that is promised to another job is no cover
  nodes: {a: {gpus: 3}}
  pods: {r: *older, s: *replica, e: *final, h: *h, i: *h}
  victims: [e, s]
  placed: [h, i]
- name: a gang counts as its member that does not come back
  nodes: {a: {gpus: 3}, b: {}}
  groups: {g: {min: 2}}
  pods: {t: {<<: *training, group: g}, u: {runs: b, group: g}, r: *older, s: *replica, h: *h}
  victims: [s]
- name: a queue that would pay later spares another's last replica
  nodes: {a: {gpus: 2}}
  quotas: {p: 1, q: 0, r: {quota: 0, spec: {priority: 200}}}
  pods: {o: {<<: *only, queue: q}, e: {<<: *final, queue: r}, h: {gpus: 1, queue: p}}
  victims: [e]

# h needs the whole of node a.
- name: one of two replicas moves
  nodes: &nodes {a: {gpus: 4}, b: {gpus: 4}}
  quotas: &quotas {p: 4, q: 4, r: 0}
  pods:
    s: &here {<<: *replica, queue: q}
    r: &there {<<: *older, runs: b, queue: q}
    e: &fixed {runs: b, gpus: 1, queue: q}
    h: &whole {gpus: 4, queue: p}
  victims: [s]
- name: the only replica does not move
  nodes: *nodes
  quotas: *quotas
  pods: {s: *here, e: *fixed, h: *whole}
  says: needed to keep ReplicationController default/web up
- name: two replicas do not move at once
  nodes: *nodes
  quotas: *quotas
  pods: {s: *here, t: *here, r: *there, e: *fixed, h: *whole}
  victims: [s]
  placed: []
  says: and for default/t to move in turn
- name: no replica moves while another is not ready
  nodes: *nodes
  quotas: *quotas
  pods: {s: *here, r: *there, t: {<<: *there, status: *unready}, e: *fixed, h: *whole}
  says: waiting for another replica of ReplicationController default/web to be ready
- name: one of two replicas moves during a reclaim
  nodes: *nodes
  quotas: *quotas
  pods: {s: *here, r: *there, e: *fixed, x: &borrower {runs: a, gpus: 3, queue: r}, h: *whole}
  victims: [s, x]
  moves: {s: b}
- name: the only replica does not move during a reclaim
  nodes: *nodes
  quotas: *quotas
  pods: {s: *here, e: *fixed, x: *borrower, h: *whole}
- name: one of two replicas that strand GPUs goes
  nodes: {a: {gpus: 4, cpu: 8}}
  quotas: *quotas
  pods: {s: &cpu {runs: a, cpu: 4, queue: q, replicaOf: web, is: preemptible, started: 5}, r: {<<: *cpu, started: 9}, h: *whole}
  victims: [s]
- name: the only replica goes if it strands GPUs, or it would void their quota
  nodes: {a: {gpus: 4, cpu: 4}}
  quotas: *quotas
  pods: {s: *cpu, h: *whole}
  victims: [s]
- name: it stays if an older pod without GPUs can go
  nodes: {a: {gpus: 4, cpu: 8}}
  quotas: *quotas
  pods: {s: *cpu, e: {runs: a, cpu: 4, queue: q, started: 900}, h: *whole}
  victims: [e]
