# What only a provider of our own has to get right. dra_machines/cluster_api.py has the actions and expectations.
shapes:
  - &started {pods: {a: {claim: 1}}, running: [a], nodeclaims: 1, initialized: 1}
  - &guarded {a: {claim: 1, annotations: {karpenter.sh/do-not-disrupt: "true"}}}

lives:
  another-offering:
    only: cluster-api
    types:
      gpu: {sold_out: true, zones: [zone-a]}
      dear: {price: "20"}
    steps:
      - pods: {a: {claim: 1}}
        pending: [a]
        nodeclaims: 1
        nodes: 0
        conditions: {Launched: "^Unknown InsufficientCapacity: .*sold out in zone-a"}
        says: {a: sold out in zone-a}
      - {do: {time-out: gpu}, running: [a], nodeclaims: 1, made: 2, events: [LaunchTimeout.*sold out in zone-a]}
      - {delete: [a]}

  wrong-zone:
    only: cluster-api
    types: {gpu: {zones: [zone-a]}}
    steps:
      - {<<: *started, do: {misplace: {zone-a: zone-c}}, conditions: {LabelsAsPromised: "^False LabelsDiffer: .*zone-c"}}
      - {delete: [a]}

  no-failure-domain:
    only: cluster-api
    types: {gpu: {zones: [basement]}}
    steps:
      - {<<: *started, lasts: 5}
      - {delete: [a]}

  deleted-by-others:
    only: cluster-api
    restarts: true
    steps:
      - {<<: *started, pods: *guarded}
      # Cluster API's own drain would evict the pod.
      - {do: {delete-machines: }, running: [a], nodeclaims: 1, leaving: 1, expect: {held: 1}, lasts: 15}
      - {do: {allow-disruption: a}}

  orphan:
    only: cluster-api
    restarts: true
    pool: {disruption: {consolidateAfter: Never}}
    steps:
      - *started
      - {delete: [a], do: {add-strangers: }, nodeclaims: 1, expect: {strangers: true}}
      - {do: {lose-nodeclaims: }, expect: {strangers: true}, lasts: 10}

  changed-template:
    only: cluster-api
    restarts: true
    pool: {disruption: {consolidateAfter: Never, budgets: [{nodes: "0"}]}}
    steps:
      - {<<: *started, expect: {images: [old]}, lasts: 5}
      - do: {change-image: new}
        running: [a]
        nodeclaims: 1
        drifts: true
        conditions: {Drifted: "^True TemplateChanged: .*-new"}
        expect: {images: [old]}
      # A bare pod is a job, so its node only closes, and the next pod gets a new one.
      - pool: {disruption: {budgets: [{nodes: "100%"}]}}
        running: [a]
        nodeclaims: 1
        drifts: true
        events: [NodeClosed]
        expect: {images: [old]}
        lasts: 5
      - {pods: {b: {claim: 1}}, running: [a, b], nodeclaims: 2, drifts: true, expect: {images: [new, old]}}
      - {delete: [a], running: [b], nodeclaims: 1, drifts: true, expect: {images: [new]}}
      - {pool: {disruption: {consolidateAfter: 0s}}, delete: [b]}

  # With settings of its own, it has the role to itself.
  kill-at-every-write:
    only: cluster-api
    settings: {DRA_LOG_LEVEL: debug}
    steps:
      - {<<: *started, do: {kill-at-writes: }, expect: {kills: 5}}
      - {delete: [a], expect: {kills: 8}}
