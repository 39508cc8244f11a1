# Karpenter plans by itself, beside our default settings. It sees only pending pods, and removes an empty node at once.
shapes:
  - &defaults {only: karpenter, settings: {DRA_NODECLAIMS: ""}, types: {gpu: {plugin: true}}}
  - &whole {extended: 2}
  - &member {extended: 2, gang: job}
  - &gang {gangs: {job: {minMember: 2}}, pods: {a: *member, b: *member}}

lives:
  default-gang:
    <<: *defaults
    restarts: true
    theirs: [a, b, small]
    steps:
      - {<<: *gang, boots: 1, pending: [a, b], nodeclaims: 2, initialized: 1, protected: 1, expect: {planned: 0}}
      # It would fit the gang's first node, and gets one of its own.
      - {pods: {small: {extended: 1}}, boots: 1, pending: [a, b, small], nodeclaims: 3, protected: 1, lasts: 20}
      - {boots: 2, running: [a, b], pending: [small], nodeclaims: 3}
      - {running: [a, b, small], nodeclaims: 3, protected: 0}
      - {delete: [a, b, small]}

  default-gang-by-dra:
    <<: *defaults
    types: {gpu: {}}
    theirs: [a, b, small]
    steps:
      - {<<: *gang, publishes: 1, pending: [a, b], nodeclaims: 2, ready: 2, protected: 1, expect: {planned: 0}}
      - {pods: {small: {extended: 1}}, publishes: 1, pending: [a, b, small], nodeclaims: 3, protected: 1, lasts: 20}
      - {running: [a, b, small], nodeclaims: 3, protected: 0}
      - {delete: [a, b, small]}

  default-leader:
    <<: *defaults
    roles: [podgroups]
    limit: 4
    theirs: [set-0, set-0-1]
    steps:
      - {do: {create-leader: set}, running: [set-0], nodeclaims: 1}
      # For longer than a gang may stay in part.
      - {do: {create-worker: set}, boots: 1, running: [set-0], pending: [set-0-1], nodeclaims: 2, lasts: 75}
      - {running: [set-0, set-0-1], nodeclaims: 2, protected: 0}
      - {do: {delete-set: set}}

  default-held-for-worker:
    <<: *defaults
    roles: [podgroups]
    limit: 4
    theirs: [a, b]
    pool: {disruption: {consolidateAfter: Never}}
    steps:
      - {pods: {a: *whole, b: *whole}, running: [a, b], nodeclaims: 2}
      - {delete: [a, b], nodeclaims: 2}
      # The leader's node too, or Karpenter would move the leader to the place of its worker.
      - &held {do: {create-leader: set}, running: [set-0], nodeclaims: 2, protected: 2}
      - {<<: *held, do: {}, pool: {disruption: {consolidateAfter: 0s}}, conditions: {Consolidatable: ^True}, lasts: 60}
      - {do: {create-worker: set}, running: [set-0, set-0-1], nodeclaims: 2, protected: 0}
      - {do: {delete-set: set}}

  default-lost-node:
    <<: *defaults
    restarts: true
    limit: 4
    theirs: [a, b, c]
    steps:
      - {<<: *gang, running: [a, b], nodeclaims: 2}
      - {do: {lose-node-of: b}, pods: {c: *member}, boots: 2, running: [a], pending: [c], nodeclaims: 2, made: 3}
      - {boots: 2, running: [a], pending: [c], nodeclaims: 2, lasts: 90}
      - {running: [a, c], nodeclaims: 2, protected: 0}
      - {delete: [a, c]}

  default-sold-out:
    <<: *defaults
    # A turn would take 15 minutes.
    settings: {DRA_NODECLAIMS: "", DRA_AUTOSCALER_TURN_SECONDS: "30"}
    types: {gpu: {plugin: true, sold_out: true}}
    limit: 2
    theirs: &all [a, b, c]
    steps:
      - {pods: {a: *whole}, pending: [a], says: {a: Unschedulable}, events: [InsufficientCapacity]}
      - {pods: {b: *whole, c: *whole}, pending: *all, says: {a: NotScheduled, b: Unschedulable, c: NotScheduled}}
      - {pending: *all, says: {a: NotScheduled, b: NotScheduled, c: Unschedulable}}
      - {do: {restock: true}, running: [a], pending: [b, c], nodeclaims: 1, says: {b: OverLimit, c: OverLimit}, lasts: 30}
      - {delete: [b, c], running: [a], nodeclaims: 1}
      - {delete: [a]}

  # Both schedulers fill the same new nodes. The replacement of an evicted replica would have a higher number.
  default-beside-kube-scheduler:
    <<: *defaults
    roles: [podgroups]
    types: {l4: {plugin: true, price: "2"}, h100: {plugin: true, gpus: 4, price: "40"}}
    theirs: &everyone [a, b, ours-0, ours-1, ours-2, ours-3, stock-0, stock-1, stock-2, stock-3]
    steps:
      - gangs: {job: {minMember: 2}}
        # Each service would fit the GPU that a member leaves free.
        pods: {a: &trainer {extended: 3, gang: job, type: h100}, b: *trainer}
        services:
          ours: &ours {replicas: 3, extended: 1, type: l4}
          stock: &stock {<<: *ours, spec: {schedulerName: default-scheduler}}
        running: [a, b, ours-0, ours-1, ours-2, stock-0, stock-1, stock-2]
        nodeclaims: 5
      - services: {ours: {<<: *ours, replicas: 4}, stock: {<<: *stock, replicas: 4}}
        running: *everyone
        nodeclaims: 6
        protected: 0
        lasts: 30
      - {services: {ours: {<<: *ours, replicas: 0}, stock: {<<: *stock, replicas: 0}}, delete: [a, b]}
