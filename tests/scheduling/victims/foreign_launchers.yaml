# A member without devices that another scheduler has placed stays, and shields no other member.
- name: the workers of another scheduler's launcher are reclaimed
  nodes: &one {a: {gpus: 4}}
  quotas: &quotas {p: 2, q: 2}
  groups: &gang {g: {min: 3, queue: q}}
  pods: &pods
    launcher: &launcher {runs: a, cpu: 1, group: g, scheduler: other}
    w1: &worker {runs: a, gpus: 2, group: g}
    w2: *worker
    h: {gpus: 2, queue: p}
  victims: [w1, w2]
- name: that launcher counts towards the minimum, so only the surplus goes
  nodes: *one
  quotas: *quotas
  groups: {g: {min: 2, queue: q}}
  pods: {<<: *pods, w2: {<<: *worker, started: 1}}
  victims: [w2]
- name: the room of that launcher is not counted on
  nodes: {a: {gpus: 4, cpu: 4}}
  quotas: *quotas
  groups: *gang
  pods: {<<: *pods, h: {gpus: 2, cpu: 4, queue: p}}
- name: a gang stays whose member of another scheduler has devices
  nodes: {a: {gpus: 5}}
  quotas: *quotas
  groups: *gang
  pods: {<<: *pods, launcher: {<<: *launcher, gpus: 1}}
  says: held by pods of other schedulers
