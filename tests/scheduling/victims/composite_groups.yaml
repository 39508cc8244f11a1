- name: no child of a composite gang starts without the other
  nodes: {a: {gpus: 1}}
  composites: &both {top: &gang {schedulingPolicy: {gang: {minGroupCount: 2}}}}
  native: &two {x: &child {parentCompositePodGroupName: top}, z: *child}
  pods: &pair {h: &x {gpus: 1, in: x}, i: &z {gpus: 1, in: z}}
  says: CompositePodGroup default/top does not fit
- name: the children of a basic composite start by themselves
  nodes: {a: {gpus: 1}}
  composites: {top: {}}
  native: *two
  pods: {h: {<<: *x, gpus: 2}, i: *z}
  placed: [i]
- name: a composite gang waits for its second child, and evicts nobody
  nodes: {a: {gpus: 1}}
  composites: {top: {<<: *gang, priority: 9}}
  native: {x: *child}
  pods: {h: *x, l: {runs: a, gpus: 1}}
  says: it needs 2
- name: a composite gang preempts with the priority of its root, in one domain
  nodes: {a: {gpus: 2, labels: {rack: r1}}, b: {gpus: 1, labels: {rack: r2}}}
  composites: {top: {<<: *gang, priority: 9, schedulingConstraints: {topology: [{key: rack}]}}}
  native: *two
  pods: {<<: *pair, l: {runs: a, gpus: 1}}
  victims: [l]
  placed: {h: a, i: a}
- name: a victim takes along all below its highest ancestor of the mode all
  nodes: {a: {gpus: 1}, b: {}}
  composites: {top: {}, x: {<<: *child, disruptionMode: {all: {}}}}
  native: {x: &below {parentCompositePodGroupName: x}, w: *below, z: *child}
  pods: {l: &running {<<: *x, runs: a}, m: {in: w, runs: b}, other: {in: z, runs: b}, h: &high {gpus: 1, priority: 9}}
  victims: [l, m]
- name: otherwise the pods of a tree go singly
  nodes: {a: {gpus: 1}, b: {}}
  composites: *both
  native: *two
  pods: {l: *running, m: {in: x, runs: b}, other: {in: z, runs: b}, h: *high}
  victims: [l]
- {name: a missing parent, nodes: &room {a: {gpus: 2}}, native: *two, pods: *pair, says: CompositePodGroup default/top does not exist}
- {name: parents in a cycle, nodes: *room, composites: {top: *below, x: *child}, native: *two, pods: *pair, says: form a cycle}
- name: a tree of two Workloads is scheduled, as by kube-scheduler
  nodes: *room
  composites: {top: {workloadRef: {workloadName: w}}}
  native: *two
  pods: *pair
  placed: [h, i]
- name: a member of a plain PodGroup goes before one of a tree that loses as much
  nodes: {a: {gpus: 2}}
  composites: {top: {}}
  native: {x: *child, plain: {}}
  pods: {l: *running, m: {<<: *running, in: plain}, h: *high}
  victims: [m]
