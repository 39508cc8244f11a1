# Nodes that were made for a pod and got a taint that nobody planned with.
- name: a pod waits for the node made for it while that has a taint that nobody gave it
  types: {plain: {}}
  nodeclaims: {old: {is: {type: plain}, pods: [p], node: n1, conditions: {Launched: true, Registered: "since 2030-01-01T00:20:00Z", Initialized: true}}}
  nodes: {n1: {labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}, taints: ["agent.example.com/check=running:NoSchedule"]}}
  pods: {p: {}}
  refuses:
    p: "no new node: node n1 was launched for it and has untolerated taint agent.example.com/check=running:NoSchedule, which NodePool default did not give it: the pod waits for that node until 2030-01-01T00:35:00Z"
  then:
  - nodes: {n1: {labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}}}
    binds: {p: n1}
- name: a pod waits for devices of a node made for it in the same way
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
  then:
  - launched: {p: {type: gpu, node: n1, ready: true, taints: ["x:NoExecute"], registered: "2030-01-01T00:20:00Z"}}
    refuses: {p: "node n1 was launched for it and has untolerated taint x:NoExecute, which NodePool default did not give it"}
- name: after the deadline of the gate another node is made
  types: {plain: {}}
  nodeclaims: {old: {is: {type: plain}, pods: [p], node: n1, conditions: {Launched: true, Registered: "since 2029-12-31T23:00:00Z", Initialized: true}}}
  nodes: {n1: {labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}, taints: ["x:NoSchedule"]}}
  pods: {p: {}}
  makes: [{pods: [p]}]
- name: a taint that the pod tolerates keeps it from nothing
  types: {plain: {}}
  nodeclaims: {old: {is: {type: plain}, pods: [p], node: n1, conditions: {Launched: true, Registered: "since 2030-01-01T00:20:00Z", Initialized: true}}}
  nodes: {n1: {labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}, taints: ["x:NoSchedule"]}}
  pods: {p: {tolerates: ["x:NoSchedule"]}}
  binds: {p: n1}
- name: a node that would not take the pod without the taint either is not waited for
  types: {plain: {}}
  nodeclaims: {old: {is: {type: plain}, pods: [p], node: n1, conditions: {Launched: true, Registered: "since 2030-01-01T00:20:00Z", Initialized: true}}}
  nodes: {n1: {labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}, taints: ["x:NoSchedule"]}}
  pods: {p: {cpu: 4}, busy: {cpu: 5, runs: n1}}
  makes: [{pods: [p]}]
- name: a node that is closed or about to go is not waited for
  types: {plain: {}}
  nodeclaims:
    old: {is: {type: plain}, pods: [p], node: n1, conditions: {Launched: true, Registered: "since 2030-01-01T00:20:00Z", Initialized: true}}
    going: {is: {type: plain}, pods: [p], node: n2, deleting: true, conditions: {Launched: true, Registered: "since 2030-01-01T00:20:00Z", Initialized: true}}
  nodes:
    n1: {closed: true, labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}, taints: ["x:NoSchedule"]}
    n2: {labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}, taints: ["x:NoSchedule"]}
  pods: {p: {}}
  makes: [{pods: [p]}]
- name: a pod that no node was made for does not wait for a tainted one
  types: {plain: {}}
  nodeclaims: {old: {is: {type: plain}, pods: [p], node: n1, conditions: {Launched: true, Registered: "since 2030-01-01T00:20:00Z", Initialized: true}}}
  nodes: {n1: {labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}, taints: ["x:NoSchedule"]}}
  pods: {p: {}, q: {}}
  refuses: {p: "the pod waits for that node until 2030-01-01T00:35:00Z"}
  makes: [{pods: [q]}]
- name: a pod that tolerates the taint of its NodePool waits while another one is there
  pools: {default: {taints: ["gpu:NoSchedule"]}}
  types: {plain: {}}
  nodeclaims: {old: {is: {type: plain}, taints: ["gpu:NoSchedule"], pods: [p], node: n1, conditions: {Launched: true, Registered: "since 2030-01-01T00:20:00Z", Initialized: true}}}
  nodes: {n1: {labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}, taints: ["gpu:NoSchedule", "x:NoSchedule"]}}
  pods: {p: {tolerates: ["gpu:NoSchedule"]}}
  refuses: {p: "has untolerated taint x:NoSchedule, which NodePool default did not give it"}
