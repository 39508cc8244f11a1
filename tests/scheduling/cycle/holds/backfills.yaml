# Pods that reserved room is lent to, and that have to give it back. The words are those of reservations.yaml.

a guest beyond the remainder is lent the room, and reclaimed:
  nodes: &node {a: {gpus: 4}}
  quotas: {q: 4}
  pods: &owed {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - &reserves {wait: 15, reserved: {a: big}}
    - &guest {add: {pods: {guest: {gpus: 1, selector: {kubernetes.io/hostname: a}, metadata: {annotations: {dra-scheduler.dev/guest: "true"}}}}}, started: {guest: a}}
    - {end: [x], evicts: [guest]}
    - {end: [guest], started: {big: a}}

a guest within the remainder is not:
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  quotas: {q: 4}
  pods: *owed
  steps: [*reserves, {<<: *guest, started: {}, says: {guest: reserved for Pod default/big}}, {end: [x], started: {big: a}}]
