# Each field of `Damage` holds for every kind of rights, and each veto stops a better plan.
- name: a placeholder and a borrower go together in place of a service
  nodes: &two {a: &node {gpus: 4}, b: *node}
  quotas: &lent {p: 4, q: 0}
  pods: &service
    spare: &spare {runs: a, gpus: 2, queue: p, priority: -10}
    job: &job {runs: a, gpus: 2, queue: q, moves: true, started: 9000}
    web: &web {runs: b, gpus: 4, queue: q, replicaOf: web, is: preemptible, started: 60}
    h: &h {gpus: 4, queue: p}
  victims: [job, spare]
- name: the service goes if the borrower beside the placeholder has a higher priority
  nodes: *two
  quotas: *lent
  pods: {<<: *service, job: {<<: *job, priority: 60}}
  victims: [web]
- name: a placeholder and a borrower go together in place of a slow borrower
  nodes: *two
  quotas: *lent
  pods: {spare: *spare, job: *job, slow: {runs: b, gpus: 4, queue: q, spec: {terminationGracePeriodSeconds: 3600}}, h: *h}
  victims: [job, spare]
- name: a service goes before a queue falls below its quota
  nodes: *two
  quotas: {p: 4, q: 0, r: 3}
  pods: {web: *web, large: {runs: a, gpus: 4, queue: r, moves: true, started: 30}, h: *h}
  victims: [web]
- name: a service is not spared by victims that would reclaim its place
  nodes: *two
  quotas: {lab: 8, p: {quota: 4, parent: lab}, r: {quota: 0, parent: lab}, q: 0}
  pods:
    x: &own {runs: a, gpus: 2, queue: r, moves: true, started: 60}
    y: *own
    z: {<<: *own, runs: b}
    web: {<<: *web, gpus: 2}
    h: *h
  victims: [web, z]
- name: a gang of its own queue does not go in place of one slow pod
  nodes: {a: *node, b: *node, c: *node}
  quotas: {p: 32}
  groups: {train: {min: 2, queue: p}}
  pods:
    slow: {runs: a, gpus: 4, queue: p, grace: 360, started: 60, moves: true}
    t0: &member {runs: b, gpus: 4, group: train, started: 259200}
    t1: {<<: *member, runs: c}
    h: {<<: *h, priority: 50}
  victims: [slow]
- name: a service is spared by victims that would find other borrowed work
  nodes: {a: *node, b: *node, c: {gpus: 2}}
  quotas: {lab: 8, p: {quota: 4, parent: lab}, r: {quota: 0, parent: lab}, q: 0}
  pods:
    x: *own
    y: *own
    z: {<<: *own, runs: b}
    web: {<<: *web, gpus: 2}
    batch: {<<: *job, runs: c}
    h: *h
  victims: [x, y]
- name: a spared placeholder is no reason to wait for a slow victim
  nodes: *two
  quotas: *lent
  pods:
    spare: {<<: *spare, queue: q}
    slow: {runs: a, gpus: 2, queue: q, grace: 3600}
    job: {<<: *job, runs: b, gpus: 4}
    h: *h
  victims: [job]
- name: a member on a deleted node does not shield its gang
  nodes: {a: *node}
  quotas: *lent
  groups: {train: {min: 2, queue: q}}
  pods: {t0: *member, t1: {<<: *member, runs: a}, h: *h}
  victims: [t1]
