shapes:
  - &worker !pod {part: worker, restartPolicy: Never}
  - &next !pod {part: next, restartPolicy: Never}
  - &two {parallelism: 2, completions: 2, template: *worker}
  - &four {parallelism: 4, completions: 4, template: *worker}
  - &in-rack
    <<: *two
    template: !pod {part: worker, restartPolicy: Never, annotations: {kueue.x-k8s.io/podset-required-topology: example.com/rack}}
  - &urgent
    urgent:
      kind: Job
      local_queue: team
      labels: {kueue.x-k8s.io/priority-class: high}
      spec: {<<: *two, template: !pod {part: urgent, restartPolicy: Never}}
  - &preempting {team: {quota: 2, limit: 2, preemption: {withinClusterQueue: LowerPriority}}}
  - &levels [example.com/rack, kubernetes.io/hostname]
  - &member
    part: worker
    local_queue: team
    labels: {kueue.x-k8s.io/pod-group-name: group}
    annotations: {kueue.x-k8s.io/pod-group-total-count: "2"}
    spec: {restartPolicy: Never}
  - &impatient {topology: false, pods_ready: {timeout: 40, backoff: 30}}

lives:
  # There is room for both Jobs, so only Kueue's quota of claimed GPUs keeps the second waiting.
  job-admitted:
    devices: claims
    nodes: {a1: 2, a2: 2}
    kueue: {queues: {team: {quota: 3}}}
    steps:
      - create:
          train: {kind: Job, local_queue: team, spec: {parallelism: 3, completions: 3, template: *worker}}
        running: {worker: 3}
        admitted: {worker: team}
      - create:
          later: {kind: Job, local_queue: team, spec: {template: *next}}
        running: {worker: 3}
        keeps: [worker]
        kueue: {job-later-*: Pending}
      - succeed: [worker]
        running: {next: 1}
        admitted: {next: team}
        status: {train: Complete}
        kueue: {job-train-*: Finished}

  job-with-extended-resources:
    devices: extended
    nodes: {a1: 1}
    kueue: {queues: {team: {quota: 2, limit: 2}}}
    steps:
      - {create: {train: {kind: Job, local_queue: team, spec: *two}}, pending: {worker: 2}, says: {worker: room for at most 1 of 2 pods}}
      - add: {a2: 2}
        create: {later: {kind: Job, local_queue: team, spec: {template: *next}}}
        running: {worker: 2}
        kueue: {job-later-*: Pending}
      - {succeed: [worker], running: {next: 1}, admitted: {next: team}}

  # Neither side evicts the other, whatever the priorities. The lost member's place is held although one has succeeded.
  job-beside-a-queue:
    devices: claims
    nodes: {a1: 2, a2: 2}
    kueue: {}
    steps:
      - {pods: {low: {}}, running: {low: 1}}
      - create:
          train:
            kind: Job
            local_queue: team
            labels: {kueue.x-k8s.io/priority-class: high}
            spec: {<<: *four, completionMode: Indexed}
        running: {low: 1}
        pending: {worker: 4}
        admitted: {worker: team}
        says: {worker: room for 3 of 4 pods}
      - {delete: [low], running: {worker: 4}}
      - pods: {first: {priority: build-preemptible}, second: {priority: build-preemptible}}
        succeed: [train-0-*]
        keeps: [train-1-*, train-2-*, train-3-*]
        running: {worker: 3, first: 1}
        pending: {second: 1}
      - {fail: [worker], keeps: [train-1-*, train-2-*], running: {worker: 3, first: 1}, pending: {second: 1}}

  # The last index fails for good. The others are tried again without it.
  job-with-a-failed-index:
    nodes: {a1: 3}
    kueue: {}
    steps:
      - create:
          sweep:
            kind: Job
            local_queue: team
            spec: {parallelism: 3, completions: 3, completionMode: Indexed, backoffLimitPerIndex: 1, template: *worker}
        running: {worker: 3}
      - {fail: [sweep-2-*], running: {worker: 3}}
      - {fail: [sweep-2-*], keeps: [sweep-0-*, sweep-1-*], running: {worker: 2}}
      - {fail: [sweep-0-*, sweep-1-*], running: {worker: 2}}

  job-admitted-in-part:
    nodes: {a1: 2}
    kueue: {queues: {team: {quota: 3, limit: 3}}}
    steps:
      - create:
          train: {kind: Job, local_queue: team, annotations: {kueue.x-k8s.io/job-min-parallelism: "2"}, spec: *four}
        pending: {worker: 3}
        says: {worker: room for at most 2 of 3 pods}
      - {add: {a2: 1}, running: {worker: 3}}
      - {succeed: [worker], running: {worker: 1}}
      - {succeed: [worker], status: {train: Complete}}

  # The winner must start sooner than a held place would end.
  job-preempted:
    devices: claims
    nodes: {a1: 1, a2: 1}
    kueue: {queues: *preempting}
    steps:
      - {create: {train: {kind: Job, local_queue: team, spec: *two}}, running: {worker: 2}}
      - {create: *urgent, running: {urgent: 2}, kueue: {job-train-*: Preempted}, patience: 45}
      - {succeed: [urgent], running: {worker: 2}, admitted: {worker: team}}

  job-opted-in:
    opted_in: true
    devices: claims
    nodes: {a1: 3}
    kueue: {}
    steps:
      - {create: {train: {kind: Job, local_queue: team, spec: *four}}, pending: {worker: 4}, says: {worker: room for at most 3 of 4 pods}}
      - {add: {a2: 1}, running: {worker: 4}, admitted: {worker: team}}
      - {pods: {rival: {}}, fail: [worker], running: {worker: 4}, pending: {rival: 1}}

  # Kueue's finalizer keeps the preempted pods until the group has new ones.
  pods-preempted:
    devices: claims
    nodes: {a1: 1}
    kueue: {queues: *preempting}
    steps:
      - {pods: {w-0: *member, w-1: *member}, pending: {worker: 2}, says: {worker: room for at most 1 of 2 pods}}
      - {add: {a2: 1}, running: {worker: 2}, admitted: {worker: team}}
      - {create: *urgent, running: {urgent: 2}, kueue: {group: Preempted}, patience: 45}
      - {pods: {w-2: *member, w-3: *member}, running: {urgent: 2}, pending: {worker: 2}}
      - {succeed: [urgent], running: {worker: 2}, admitted: {worker: team}}

  pods-beyond-the-admission:
    nodes: {a1: 4}
    kueue: {}
    steps:
      - {pods: {w-0: *member}, pending: {worker: 1}}
      - {pods: {w-1: *member}, running: {worker: 2}}
      - pods: {extra: {labels: {kueue.x-k8s.io/podset: main}, annotations: {kueue.x-k8s.io/workload: group}}}
        running: {worker: 2}
        pending: {extra: 1}
        says: {extra: has no admission left}
      - {fail: [worker], running: {worker: 1}, pending: {extra: 1}}
      - {pods: {w-2: *member}, keeps: [w-0], running: {worker: 2}, pending: {extra: 1}}

  our-topology-loses-a-node:
    devices: claims
    nodes: {a1: 1, b1: 1, b2: 1}
    kueue: {}
    steps:
      - create:
          train: {kind: Job, local_queue: team, annotations: {kai.scheduler/topology-required-placement: example.com/rack}, spec: *two}
        running: {worker: 2}
        nodes: {worker: [b1, b2]}
      - {add: {b3: 1}, lose: [b2], running: {worker: 2}, nodes: {worker: [b1, b3]}}

  its-topology-loses-a-node:
    nodes: {a1: 1, b1: 1, b2: 1}
    kueue: {levels: *levels}
    steps:
      - {create: {train: {kind: Job, local_queue: team, spec: *in-rack}}, running: {worker: 2}, nodes: {worker: [b1, b2]}}
      - {add: {b3: 1}, keeps: [worker], running: {worker: 2}}
      - {lose: [b2], running: {worker: 2}, nodes: {worker: [b1, b3]}}

  # Kueue does not count the devices of claims, and sends both pods to one node.
  its-topology-ignores-claims:
    devices: claims
    nodes: {a1: 1, a2: 1}
    kueue: {levels: *levels}
    steps:
      - create: {train: {kind: Job, local_queue: team, spec: *in-rack}}
        pending: {worker: 2}
        says: {worker: use a ResourceFlavor without a topologyName}

  # Without the gate, no pod names its Workload, and the level that Kueue's annotation requires is ours to keep.
  topology-off:
    nodes: {a1: 1, b1: 1, b2: 1}
    kueue: {setup: *impatient, queues: *preempting}
    steps:
      - {create: {train: {kind: Job, local_queue: team, spec: *in-rack}}, running: {worker: 2}, nodes: {worker: [b1, b2]}}
      - {create: *urgent, running: {urgent: 2}, kueue: {job-train-*: Preempted}, patience: 45}
      - {succeed: [urgent], running: {worker: 2}, nodes: {worker: [b1, b2]}}

  # Kueue's clock ends a job that does not start, and one that cannot be repaired. We evict nothing.
  pods-not-ready:
    devices: claims
    nodes: {a1: 1}
    kueue: {setup: *impatient}
    steps:
      - {create: {train: {kind: Job, local_queue: team, spec: *two}}, kueue: {job-train-*: PodsReadyTimeout}}
      - {add: {a2: 1}, running: {worker: 2}, kueue: {job-train-*: PodsReady}}
      - {lose: [a2], kueue: {job-train-*: PodsReadyTimeout}}
