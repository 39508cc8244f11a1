- name: a budget does not protect a pod that has not started
  nodes: &one {a: {gpus: 1}}
  budgets: {b: 0}
  pods: {l: {runs: a, gpus: 1, budget: b, phase: Pending}, h: &h {gpus: 1, priority: 9}}
  victims: [l]
- name: of pods that have not started, one without a budget goes first
  nodes: {a: {gpus: 3}}
  budgets: {b: 0}
  pods:
    k: &starting {runs: a, gpus: 1, phase: Pending, status: {startTime: null}, budget: b}
    l: {<<: *starting, budget: none}
    m: *starting
    h: *h
  victims: [l]
- name: an unready pod goes while its budget is met
  nodes: *one
  budgets: {b: {currentHealthy: 2, desiredHealthy: 2}}
  pods: {l: &unready {runs: a, gpus: 1, budget: b, status: {conditions: [{type: Ready, status: "False"}]}}, h: *h}
  victims: [l]
- name: an unready pod stays while its budget is not met
  nodes: *one
  budgets: {b: {currentHealthy: 1, desiredHealthy: 2}}
  pods: {l: *unready, h: *h}
  says: protected by PodDisruptionBudget default/b
- name: an unready pod leaves the one disruption to a ready one
  nodes: {a: {gpus: 2}}
  budgets: {b: {disruptionsAllowed: 1, currentHealthy: 2, desiredHealthy: 1}}
  pods: {k: *unready, l: &ready {runs: a, gpus: 1, budget: b}, h: {<<: *h, gpus: 2}}
  victims: [k, l]
- name: AlwaysAllow gives up unready pods, and only those
  nodes: {a: {gpus: 2}}
  objects:
    b: &budget
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: b, namespace: default}
      spec: {selector: {}, unhealthyPodEvictionPolicy: AlwaysAllow}
      status: {currentHealthy: 1, desiredHealthy: 2}
  pods: {k: *unready, l: {<<: *ready, started: 1}, h: *h}
  victims: [k]
- name: a budget whose edit is not counted yet allows nothing
  nodes: *one
  objects:
    b: {<<: *budget, metadata: {name: b, namespace: default, generation: 2}, status: {disruptionsAllowed: 1, observedGeneration: 1}}
  pods: {l: *ready, h: *h}
  says: protected by PodDisruptionBudget default/b
- name: two budgets keep even an unready pod
  nodes: *one
  objects: {b: *budget, c: {<<: *budget, metadata: {name: c, namespace: default}}}
  pods: {l: *unready, h: *h}
  says: covered by several PodDisruptionBudgets (default/b, default/c)
