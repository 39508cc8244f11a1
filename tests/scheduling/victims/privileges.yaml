# What a tenant cannot gain with labels, owners and groups, and what the cluster's own pods need.
- name: a PodGroup does not grant a system class
  nodes: &one {a: {cpu: 1}}
  priorities: &classes {system-node-critical: 2000001000, high: 50}
  groups: {g: {spec: {priorityClassName: system-node-critical}}}
  pods: &grouped {l: &l {runs: a, priority: 5}, h: {group: g}}
- {name: a PodGroup grants other classes, nodes: *one, priorities: *classes, groups: &high {g: {spec: {priorityClassName: high}}}, pods: *grouped, victims: [l]}
- name: a PodGroup of Kubernetes does not grant a system priority
  nodes: *one
  native: &critical {g: {priority: 2000001000}}
  pods: {l: *l, h: {in: g}}
- {name: members bring their system priority, nodes: *one, native: *critical, pods: {l: *l, h: {in: g, priority: 2000001000}}, victims: [l]}
- name: the class of a PodGroup does not lift Never
  nodes: *one
  priorities: *classes
  groups: *high
  pods: {l: *l, h: &never {group: g, priority: 9, spec: {preemptionPolicy: Never}}}
  says: preemptionPolicy=Never
- name: a member does not preempt with the priority of one that never does
  nodes: {a: {cpu: 2}}
  groups: {g: {min: 2}}
  pods: {l: *l, h: *never, i: {group: g}}
  says: preemptionPolicy=Never
- name: nor does it on its own
  nodes: *one
  groups: {g: {min: 1}}
  pods: {l: *l, h: *never, i: {group: g}}
- name: an owner reference does not make a static pod
  nodes: *one
  pods: {l: {runs: a, metadata: {ownerReferences: [{apiVersion: v1, kind: Node, name: a, uid: a, controller: true}]}}, h: {priority: 9}}
  victims: [l]
- {name: a static pod stays, nodes: *one, pods: {l: {runs: a, metadata: {annotations: {kubernetes.io/config.mirror: x}}}, h: {priority: 9}}}
- name: a node's agent stays
  nodes: *one
  pods: {l: &agent {runs: a, daemon: driver, spec: {schedulerName: dra-scheduler}}, h: {priority: 9}}
  says: "node agents or system pods: 1"
- name: a DaemonSet does not protect devices
  nodes: {a: {has: {nvidia.com/gpu: 1}}}
  pods: {l: {<<: *agent, asks: {nvidia.com/gpu: 1}}, h: {priority: 9, asks: {nvidia.com/gpu: 1}}}
  victims: [l]
- name: a system pod preempts agents and pods that call themselves non-preemptible
  nodes: {a: {cpu: 2}}
  pods: {k: *agent, l: {runs: a, is: non-preemptible}, h: &system {cpu: 2, priority: 2000000000, metadata: {namespace: kube-system}}}
  victims: [k, l]
- {name: a system pod needs no queue, nodes: &two {a: {cpu: 2}}, quotas: {p: 1}, pods: {h: *system}, placed: [h]}
- name: a system pod preempts in any queue and at once
  nodes: *two
  quotas: {p: {spec: {preemptMinRuntime: 1h, reclaimMinRuntime: 1h}}, default-queue: 0}
  pods: {l: &served {runs: a, queue: p, priority: 125}, h: *system}
  victims: [l]
- {name: also without a queue of its own, nodes: *two, quotas: {p: 1}, pods: {l: *served, h: *system}, victims: [l]}
- name: a critical pod of a tenant does not
  nodes: *two
  quotas: {p: 1, default-queue: 0}
  pods: {l: *served, h: {cpu: 2, priority: 2000000000}}
- {name: a system pod does not preempt its equal, nodes: *two, pods: {l: {<<: *system, runs: a}, h: *system}}
- name: a label for a queue that does not exist is no protection
  nodes: {a: {gpus: 1}}
  quotas: {q: 1}
  pods: {l: {runs: a, gpus: 1, queue: gone}, h: {gpus: 1, queue: q}}
  victims: [l]
- name: consolidation heeds do-not-disrupt
  nodes: &halves {a: {gpus: 2}, b: {gpus: 2}}
  quotas: {p: 4}
  pods:
    bare: &p {runs: a, gpus: 1, queue: p}
    l: {<<: *p, runs: b, moves: true, metadata: {annotations: {karpenter.sh/do-not-disrupt: "true"}}}
    h: &large {gpus: 2, queue: p}
- name: a pod that may not be moved can still be preempted
  nodes: *one
  quotas: {default-queue: {spec: {consolidationMinRuntime: 1h}}}
  pods: {l: {runs: a, metadata: {annotations: {kai.scheduler/safe-to-disrupt: "false"}}}, h: {priority: 9}}
  victims: [l]
- name: consolidation moves no pod of a higher priority
  nodes: *halves
  quotas: {p: 4}
  pods: {bare: *p, l: {<<: *p, runs: b, moves: true, priority: 1}, h: *large}
- name: the min-runtime of a pod that kubelet has not started yet counts from its Binding
  nodes: *two
  quotas: {default-queue: {spec: {preemptMinRuntime: 1m}}}
  pods:
    l:
      runs: a
      status: {startTime: null, conditions: [{type: PodScheduled, status: "True", lastTransitionTime: "2030-01-01T00:59:49Z"}]}
    h: {priority: 9, cpu: 2}
  says: min-runtime
- name: a start time in the future does not extend the min-runtime
  nodes: *two
  quotas: {default-queue: {spec: {preemptMinRuntime: 1m}}}
  groups: {g: {metadata: {annotations: {kai.scheduler/last-start-timestamp: "2999-01-01T00:00:00Z"}}}}
  pods: {l: {runs: a, group: g}, h: {priority: 9, cpu: 2}}
  victims: [l]
