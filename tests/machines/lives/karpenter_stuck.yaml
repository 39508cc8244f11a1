# Karpenter plans by itself, and waits for ever for a machine that does not offer its GPUs. Our settings are the defaults,
# but for 45 seconds in place of 45 minutes. A node that has stayed beyond that is looked at once a minute.
shapes:
  - &dud
    only: karpenter
    settings: {DRA_NODECLAIMS: "", DRA_GATE_TIMEOUT_SECONDS: "15", DRA_REGISTRATION_TIMEOUT_SECONDS: "15"}
    types: {gpu: {plugin: true}}
    duds: 1
    theirs: [a, b, other]
  - &waits {pending: [a], nodeclaims: 1, ready: 1, initialized: 0}
  - &stuck {<<: *waits, pods: {a: {extended: 1}}, expect: {planned: 0}}
  - &replaced {running: [a], nodeclaims: 1, made: 2, events: ['offers no "nvidia.com/gpu" yet; the wait of 45 s is over$']}

lives:
  stuck-plugin:
    <<: *dud
    steps:
      - {<<: *stuck, lasts: 20}
      - *replaced
      - {delete: [a]}

  # Karpenter never calls the second node initialized either, but that one works.
  stuck-driver:
    <<: *dud
    types: {gpu: {}}
    steps:
      - *stuck
      - *replaced
      - {pool: {limits: {cpu: 8}}, pods: {b: {extended: 2}}, running: [a], pending: [b], nodeclaims: 1, lasts: 70}
      - {delete: [a, b]}

  stuck-under-job:
    <<: *dud
    steps:
      - *stuck
      - {<<: *waits, pods: {other: {spec: {schedulerName: default-scheduler, restartPolicy: Never}}}, running: [other]}
      - {running: [a, other], nodeclaims: 2, cordoned: 1, events: [stays while jobs run on it], lasts: 70}
      - {finish: [other], running: [a], nodeclaims: 1}
      - {delete: [a]}

  stuck-unwanted:
    <<: *dud
    steps:
      - *stuck
      # Another scheduler's pod is not our business, and shows that Karpenter launches no second node by itself.
      - <<: *waits
        pods: {other: {extended: 1, spec: {schedulerName: default-scheduler}}}
        delete: [a]
        pending: [other]
        says: {other: Unschedulable}
        lasts: 110
      # It asks for more than the NodeClaim does, but Karpenter counts on the whole machine.
      - {<<: *replaced, pods: {b: {extended: 2, cpu: "4"}}, delete: [other], running: [b]}
      - {delete: [b]}

  stuck-not-to-be-repaired:
    <<: *dud
    pool: {template: {metadata: {annotations: {karpenter.sh/do-not-repair: "true"}}}}
    steps:
      - {<<: *stuck, lasts: 70}

  stuck-twice:
    <<: *dud
    duds: 2
    steps:
      - *stuck
      - {<<: *waits, made: 2, lasts: 55}
      - {<<: *replaced, made: 3, events: [the wait of 90 s is over]}
      - {delete: [a]}

  stuck-beside-network-driver:
    <<: *dud
    types: {gpu: {}}
    steps:
      - *stuck
      - {<<: *replaced, do: {publish-other: nic.example.com}}
      - {delete: [a]}

  # Karpenter counts on two GPUs, of which one is in use. The cordon ends when it has launched another node.
  stuck-tainted-gpus:
    <<: *dud
    types: {gpu: {}}
    duds: 0
    steps:
      - {pods: {a: {extended: 1}}, running: [a], nodeclaims: 1, initialized: 0}
      - {do: {taint-gpus: example.com/broken}, running: [a], nodeclaims: 1, lasts: 5}
      - {pods: {b: {extended: 1}}, running: [a], pending: [b], nodeclaims: 1, lasts: 20}
      - {running: [a, b], nodeclaims: 2, events: ['^FaultyNodeTimeout: .* has 0 of 2 "nvidia.com/gpu"'], patience: 300}
      - {delete: [a, b]}

  # Karpenter sees the taint, but may neither launch another node nor remove this one.
  stuck-tainted-at-limit:
    <<: *dud
    duds: 0
    pool: {limits: {cpu: 8}, disruption: {consolidateAfter: Never}}
    steps:
      - {pods: {a: {extended: 1}}, running: [a], nodeclaims: 1, initialized: 1}
      - {delete: [a], do: {taint-node: example.com/broken}, nodeclaims: 1, lasts: 5}
      - {pods: {b: {extended: 1}}, pending: [b], nodeclaims: 1, lasts: 20}
      - {running: [b], nodeclaims: 1, made: 2, events: ["^FaultyNodeTimeout: .* is at its limit"], patience: 300}
      - {pool: {disruption: {consolidateAfter: 0s}}, delete: [b]}
