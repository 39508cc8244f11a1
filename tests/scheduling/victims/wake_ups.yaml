# Pod h waits in the world `first`, where a is a node with one GPU. After the change `then` it may evict l.
a group gets a lower class:
  first: &grouped
    priorities: {low: 1, high: 20}
    groups: {g: {min: 1, spec: {priorityClassName: high}}}
    pods: {l: &member {runs: a, gpus: 1, group: g}, h: &h {priority: 9, gpus: 1}}
  then: {groups: {g: {spec: {priorityClassName: low}}}}
a class gets a lower value: {first: *grouped, then: {priorities: {high: 2}}}
a pod leaves its group: {first: *grouped, then: {pods: {l: {group: none}}}}
a group becomes preemptible:
  first: {groups: {g: {min: 1, spec: {preemptibility: non-preemptible}}}, pods: {l: *member, h: *h}}
  then: {groups: {g: {spec: {preemptibility: preemptible}}}}
the first group of a cluster:
  first: {pods: {l: *member, h: {gpus: 1}}}
  then: {priorities: {low: -1}, groups: {g: {min: 1, spec: {priorityClassName: low}}}}
a pod becomes preemptible:
  first: {pods: {l: {runs: a, gpus: 1, is: non-preemptible}, h: *h}}
  then: {pods: {l: {is: preemptible}}}
a pod leaves its budget:
  first: &budget {budgets: {b: 0}, pods: {l: {runs: a, gpus: 1, budget: b}, h: *h}}
  then: {pods: {l: {budget: none}}}
a budget allows more: {first: *budget, then: {budgets: {b: 1}}}
a pod that stayed begins to terminate:
  first: {nodes: {a: {gpus: 2}}, pods: {l: &l {runs: a, gpus: 1}, k: {<<: *l, priority: 20}, h: {<<: *h, gpus: 2}}}
  then: {pods: {k: {deleting: true}}}
a claim loses a consumer:
  first: {claims: {c: {has: [a/g0], users: [l, gone]}}, pods: {l: {runs: a, claims: [c]}, h: *h}}
  then: {claims: {c: {users: [l]}}}
the preemptor's delay is lifted:
  first: {pods: {l: *l, h: {<<: *h, metadata: {annotations: {kai.scheduler/preemption-delay: 999999h}}}}}
  then: {pods: {h: {metadata: {annotations: {kai.scheduler/preemption-delay: 0s}}}}}
a min-runtime is shortened:
  first: {quotas: &slow {default-queue: {spec: {preemptMinRuntime: 1h}}}, pods: {l: *l, h: *h}}
  then: {quotas: {default-queue: {spec: {preemptMinRuntime: 1s}}}}
another member is bound and makes it surplus:
  first: {quotas: *slow, nodes: {b: {}}, groups: {g: {min: 1}}, pods: {l: *member, h: *h, k: {group: g, selector: {no-such: node}}}}
  then: {pods: {k: {runs: b}}}
quota moves to the other queue:
  first: &queues {quotas: {p: 1, q: 0}, pods: {l: {<<: *l, queue: p}, h: {<<: *h, queue: q}}}
  then: {quotas: {p: 0, q: 1}}
a pod moves to the preemptor's queue: {first: *queues, then: {pods: {l: {queue: q}}}}
do-not-disrupt is lifted:
  first: &fragmented
    quotas: {default-queue: 8}
    nodes: {a: {gpus: 2}, b: {gpus: 1}}
    pods: {l: {<<: *l, moves: true, metadata: {annotations: {karpenter.sh/do-not-disrupt: "true"}}}, h: {gpus: 2}}
  then: {pods: {l: {metadata: {annotations: {karpenter.sh/do-not-disrupt: "false"}}}}}
a pod becomes safe to disrupt:
  first: {<<: *fragmented, pods: {l: {<<: *l, moves: true, metadata: {annotations: {kai.scheduler/safe-to-disrupt: "false"}}}, h: {gpus: 2}}}
  then: {pods: {l: {metadata: {annotations: {kai.scheduler/safe-to-disrupt: "true"}}}}}
a group becomes safe to disrupt:
  first: {<<: *fragmented, groups: {g: {min: 1, spec: {safeToDisrupt: false}}}, pods: {l: {<<: *member, moves: true}, h: {gpus: 2}}}
  then: {groups: {g: {spec: {safeToDisrupt: true}}}}
the minimum runtime for moves is lifted:
  first: {<<: *fragmented, quotas: {default-queue: {quota: 8, spec: {consolidationMinRuntime: 1h}}}, pods: {l: {<<: *l, moves: true}, h: {gpus: 2}}}
  then: {quotas: {default-queue: {spec: {consolidationMinRuntime: 0s}}}}
a pod gets a controller:
  first: {<<: *fragmented, pods: {l: *l, h: {gpus: 2}}}
  then: {pods: {l: {moves: true}}}
another node opens to the pod that is to move:
  first: {<<: *fragmented, pods: {l: {<<: *l, moves: true, selector: {zone: z}}, h: {gpus: 2}}}
  then: {nodes: {b: {labels: {zone: z}}}}
another node gets the device that it needs:
  first: {<<: *fragmented, nodes: {a: {cpu: 2}, b: {cpu: 1}}, pods: {l: {<<: *l, moves: true}, h: {cpu: 2}}}
  then: {nodes: {b: {gpus: 1}}}
