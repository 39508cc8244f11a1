plugin: NodeResourcesFit
anchors:
- &equal {a: {cpu: 10, memory: 20Gi}, b: {cpu: 10, memory: 20Gi}}
- &nothing {cpu: 0, memory: 0}
- &running {x: {runs: a, cpu: 3, memory: 0}, z: {runs: b, cpu: 3, memory: 5Gi}}
base:
  nodes: {a: {cpu: 4, memory: 10Gi}, b: {cpu: 6, memory: 10Gi}}
  pod: {cpu: 3, memory: 5Gi}
cases:
- {line: 258, name: empty nodes have the full score, pod: *nothing, scores: {a: 100, b: 100}}
- {line: 259, name: the larger node keeps more free, scores: {a: 37, b: 50}, totals: {a: 405, b: 425}}
- {line: 260, name: a node without cpu and memory scores nothing, nodes: {a: *nothing}, pod: {}, scores: {a: 0}}
- line: [261, 262]
  name: running pods count
  nodes: *equal
  pods: *running
  scores: {a: 57, b: 45}
  then:
  - {nodes: {b: {memory: 50Gi}}, scores: {a: 57, b: 60}}
  - {nodes: *equal, pods: {x: {cpu: 6}, z: {cpu: 6}}, pod: *nothing, scores: {a: 70, b: 57}}
- line: 263
  name: an overcommitted resource scores nothing
  pods: {x: {runs: a, cpu: 12, memory: 0}, z: {runs: b, cpu: 12, memory: 5Gi}}
  pod: *nothing
  scores: {a: 50, b: 25}
- name: a container without requests counts as 100m and 200Mi, unlike one that requests zero
  nodes: {a: &tiny {cpu: 1, memory: 1000Mi}, b: *tiny}
  pods: {x: {runs: a}, z: {runs: b, <<: *nothing}}
  pod: {}
  scores: {a: 70, b: 85}
  then:
  - {pods: {x: {spec: {resources: {requests: {cpu: 300m}}}}}, scores: {a: 60, b: 85}}
  - {pods: {x: null}, scores: {a: 85, b: 85}}
- line: [264, 265, 266, 267]
  decidedOtherwise: >-
    LeastAllocated and BalancedAllocation have kube-scheduler's default arguments only: cpu and memory with equal weights.
    Weights can be set for rules, not for resources. Devices are scored by the profile `pack`.
- line: 267
  plugin: NodeResourcesBalancedAllocation
  name: the score is above 75 where the pod evens out cpu and memory
  scores: {a: 68, b: 75}
  then:
  - {nodes: *equal, pods: *running, scores: {a: 73, b: 74}}
  - {nodes: {b: {memory: 50Gi}}, scores: {a: 73, b: 70}}
  - {nodes: *equal, pods: {x: {cpu: 10}, z: null}, pod: {cpu: 0, memory: 20Gi}, scores: {a: 100, b: 50}}
  - {pod: {cpu: null, memory: null}, scores: {a: 0, b: 0}}
- name: the incoming pod is scored by its containers, not by its pod-level requests
  plugin: NodeResourcesFit
  pod: {cpu: 3, memory: 5Gi, spec: {resources: {requests: {cpu: 4, memory: 8Gi}}}}
  scores: {a: 37, b: 50}
- name: beside pod-level requests, an overhead of zero replaces the default
  nodes: {a: {cpu: 4, memory: 1000Mi}, b: {cpu: 4, memory: 1000Mi}}
  pods:
    x: {runs: a, cpu: null, memory: null, spec: {resources: {requests: {cpu: 2}}, overhead: {memory: 0}}}
    z: {runs: b, cpu: null, memory: null, spec: {resources: {requests: {cpu: 2}}}}
  pod: *nothing
  scores: {a: 75, b: 65}
- name: a pod-level request that an infeasible resize has voided gets the default
  nodes: {a: {cpu: 4, memory: 1000Mi}, b: {cpu: 4, memory: 1000Mi}}
  pods:
    x:
      runs: a
      cpu: null
      memory: null
      spec: {resources: {requests: {cpu: 5}}}
      status: {resources: {}, conditions: [{type: PodResizePending, status: "True", reason: Infeasible}]}
  pod: *nothing
  scores: {a: 88, b: 100}
