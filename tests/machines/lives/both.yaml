# Lives that are the same whoever launches the machine.
shapes:
  - &full {limits: {cpu: 0}}
  - &room {limits: null}
  - &frozen {disruption: {budgets: [{nodes: "0"}]}}
  - &thawed {disruption: {budgets: [{nodes: "100%"}]}}

lives:
  claim:
    restarts: true
    pool: *full
    steps:
      - {pods: {a: {claim: 1}}, pending: [a], says: {a: limit}}
      - &launching {only: cluster-api, pool: *room, launches: 0, pending: [a], nodeclaims: 1, nodes: 0}
      - &launched {pool: *room, boots: 0, pending: [a], nodeclaims: 1, conditions: {Registered: ^True}}
      - &gated {publishes: 0, pending: [a], nodeclaims: 1, initialized: 0, ready: 1, lasts: 5}
      - &bound {running: [a], nodeclaims: 1, initialized: 1}
      - &empty {pool: *frozen, delete: [a], nodeclaims: 1, protected: 0}
      - &gone {pool: *thawed}

  extended:
    restarts: true
    pool: *full
    steps:
      - {pods: {a: {extended: 1}}, pending: [a], says: {a: limit}}
      - *launching
      - *launched
      - *gated
      - *bound
      - *empty
      - *gone

  gang:
    restarts: true
    pool: *full
    steps:
      - gangs: {job: {minMember: 2, topologyConstraint: {requiredTopologyLevel: topology.kubernetes.io/zone}}}
        pods: {a: {claim: 2, gang: job}, b: {claim: 2, gang: job}}
        pending: [a, b]
        says: {a: ^False}
      - {<<: *launching, pending: [a, b], nodeclaims: 2}
      - {<<: *launched, pending: [a, b], nodeclaims: 2, zones: 1}
      # One node is open and empty, for longer than either takes to remove such a node.
      - {publishes: 1, pending: [a, b], nodeclaims: 2, initialized: 1, lasts: 45}
      - {running: [a, b], nodeclaims: 2, initialized: 2}
      - {<<: *empty, delete: [a, b], nodeclaims: 2}
      - *gone

  # As in the manual: the pool is tainted, and nobody deletes the pods.
  finished:
    pool: {template: {spec: {taints: [{key: nvidia.com/gpu, effect: NoSchedule}]}}}
    steps:
      - pods:
          a: {claim: 2, spec: &job {restartPolicy: Never, tolerations: [{key: nvidia.com/gpu, operator: Exists}]}}
          b: {extended: 2, spec: *job}
        running: [a, b]
        nodeclaims: 2
      - {finish: [a], running: [b], nodeclaims: 1}
      - {finish: [b]}

  sold-out:
    types: {gpu: {sold_out: true, zones: [zone-a]}}
    steps:
      - {only: karpenter, pods: {a: {claim: 1}}, pending: [a], made: 1}
      - {only: cluster-api, pods: {a: {claim: 1}}, pending: [a], nodeclaims: 1, nodes: 0, says: {a: InsufficientCapacity}}
      - {only: cluster-api, do: {time-out: gpu}, pending: [a], made: 1}
      - {pending: [a], made: 1, says: {a: "(?i)insufficient ?capacity"}, lasts: 20}
      - {types: {dear: {price: "20"}}, running: [a], nodeclaims: 1, made: 2}
      - {delete: [a]}

  no-driver:
    settings: &impatient {DRA_GATE_TIMEOUT_SECONDS: "25"}
    types: {gpu: {zones: [zone-a]}}
    steps:
      - {pods: {a: {claim: 1}}, publishes: 0, pending: [a], made: 1, events: [DRADriverPoolsTimeout.*gpu.nvidia.com], lasts: 10}
      - {types: {dear: {price: "20"}}, running: [a], nodeclaims: 1, made: 2}
      - {delete: [a]}

  one-dud:
    settings: *impatient
    types: {gpu: {plugin: true, described: true}}
    duds: 1
    steps:
      - {pods: {a: {extended: 2}}, pending: [a], nodeclaims: 1, ready: 1, initialized: 0}
      - running: [a]
        nodeclaims: 1
        made: 2
        initialized: 1
        events: ['offers no "nvidia.com/gpu" yet; the wait of 25 s is over']
        lasts: 5
      - {delete: [a]}

  limits:
    pool: {limits: {cpu: 16}}
    steps:
      - {pods: {a: {claim: 2}, b: {claim: 2}}, publishes: 0, pending: [a, b], nodeclaims: 2}
      - {pods: {c: {claim: 2}}, publishes: 0, pending: [a, b, c], nodeclaims: 2, says: {c: limit}, lasts: 15}
      - {pool: {limits: {cpu: 24}}, running: [a, b, c], nodeclaims: 3}
      - {delete: [a, b, c]}

  gpu-limit:
    pool: {limits: {nvidia.com/gpu: 2}}
    steps:
      - {pods: {a: {extended: 2}}, running: [a], nodeclaims: 1}
      - {pods: {b: {extended: 2}}, running: [a], pending: [b], nodeclaims: 1, says: {b: limit}, lasts: 15}
      - {delete: [a, b]}

  queue-limit:
    limit: 2
    steps:
      - {pods: {a: {extended: 2}}, publishes: 0, pending: [a], nodeclaims: 1}
      - {pods: {b: {claim: 2}}, publishes: 0, pending: [a, b], nodeclaims: 1, says: {b: (?i)limit}, lasts: 15}
      - {running: [a], pending: [b], nodeclaims: 1, lasts: 10}
      - {delete: [a, b]}

  requirements:
    pool: {template: {spec: {requirements: [{key: topology.kubernetes.io/zone, operator: In, values: [zone-b]}]}}}
    steps:
      - pods: {a: {claim: 1, spec: {nodeSelector: {topology.kubernetes.io/zone: zone-a}}}, b: {claim: 1}}
        pending: [a]
        running: [b]
        nodeclaims: 1
        lasts: 15
      - {delete: [a, b]}
