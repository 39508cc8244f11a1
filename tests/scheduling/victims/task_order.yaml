- name: the minimum and then the surplus are placed by task priority
  nodes: {a: {gpus: 3}}
  groups: {g: {min: 2}}
  pods:
    p1: &member {gpus: 1, group: g}
    p2: {<<: *member, labels: {kai.scheduler/task-priority: soon}}
    p3: &second {<<: *member, labels: {kai.scheduler/task-priority: "9"}}
    p4: &first {<<: *member, labels: {kai.scheduler/task-priority: "10"}}
    p5: {<<: *member, labels: {training.kubeflow.org/job-role: launcher}}
  placed: [p3, p4, p5]
- name: the member of the highest task priority is no surplus, although it is the youngest
  nodes: {a: {gpus: 1}, b: {gpus: 1}}
  groups: {g: {min: 1}}
  pods: {main: {<<: *first, runs: a, started: 1}, helper: {<<: *second, runs: b}, h: {gpus: 1, priority: 9}}
  victims: [helper]
