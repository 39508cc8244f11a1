- name: surplus members that come first do not count against the right to reclaim
  nodes: {a: {gpus: 4}}
  quotas: {p: 2, q: 2}
  groups: {g: {queue: q, minGroups: 2, subgroups: {big: {min: 1}, cpu: {min: 1}}}}
  pods:
    k: &p {runs: a, gpus: 2, queue: p}
    l: {<<: *p, started: 1}
    big1: &big {gpus: 2, group: g/big}
    big2: *big
    h: {group: g/cpu}
  victims: [l]
  placed: [big1, h]
- name: a large member that comes last counts
  nodes: {a: {gpus: 4}, b: {gpus: 4}}
  quotas: {p: 6, q: 2}
  groups: {g: {queue: q, minGroups: 2, subgroups: {small: {min: 1}, large: {min: 1}}}}
  pods: {k: {<<: *p, gpus: 4}, l: {<<: *p, gpus: 4, runs: b}, h: &small {gpus: 1, group: g/small}, i: *small, z: {gpus: 3, group: g/large}}
  says: queue q would hold 4 gpu
- name: the member that is placed counts, and not a cheaper one that fits nowhere
  nodes: {a: {gpus: 4}}
  quotas: {p: 3, q: 1}
  groups: {g: {queue: q, minGroups: 1, subgroups: {small: {min: 1}, large: {min: 1}}}}
  pods: {l: {<<: *p, gpus: 4}, h: {<<: *small, selector: {zone: none}}, z: {gpus: 3, group: g/large}}
  says: queue q would hold 3 gpu
