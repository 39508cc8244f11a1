# Which members of an elastic gang are its surplus.
- name: an older member goes in place of the youngest, which frees too little
  nodes: &node {a: {gpus: 4}}
  groups: &elastic {g: {min: 2}}
  pods: &pods
    old: &member {runs: a, gpus: 1, group: g, started: 30}
    big: {<<: *member, gpus: 2, started: 20}
    young: {<<: *member, started: 10}
    h: {priority: 9, gpus: 2}
  victims: [big]
- name: an older member goes while the minimum is protected
  nodes: *node
  groups: *elastic
  quotas: &protected {default-queue: {spec: {preemptMinRuntime: 60s}}}
  pods: *pods
  victims: [big]
- name: an older member goes in place of one that a budget protects
  nodes: *node
  groups: *elastic
  budgets: {b: 0}
  pods: {<<: *pods, young: {<<: *member, started: 10, budget: b}, h: {priority: 9, gpus: 1}}
  victims: [old]
- name: no gang is left below its minimum
  nodes: *node
  groups: *elastic
  pods: &three {<<: *pods, h: {priority: 9, gpus: 3}}
  victims: [big, old, young]
- {name: a protected minimum stays whole, nodes: *node, groups: *elastic, quotas: *protected, pods: *three, says: min-runtime}
- name: too little surplus among equal members is a proof
  nodes: {a: {gpus: 3}}
  groups: *elastic
  quotas: *protected
  pods: {<<: *pods, big: *member}
  says: "every allowed victim gone: Insufficient devices (at most 1 of 2"
- name: an older subgroup goes in place of the youngest
  nodes: *node
  groups: {g: {minGroups: 1, subgroups: {x: {min: 2}, y: {min: 1}}}}
  pods: {x1: {<<: *member, group: g/x}, x2: {<<: *member, group: g/x, gpus: 2}, y: {<<: *member, group: g/y, started: 1}, h: {priority: 9, gpus: 2}}
  victims: [x1, x2]
- name: a large gang loses the one member that is in the way
  nodes: {a: {cpu: 40}}
  groups: {g: {min: 30}}
  pods: {old: {runs: a, group: g, ports: [80]}, young: {runs: {a: 30}, group: g, started: 1}, h: {priority: 9, ports: [80]}}
  victims: [old]
