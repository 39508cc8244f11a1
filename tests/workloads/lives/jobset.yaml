shapes:
  - &worker !pod {part: worker, restartPolicy: Never}
  - &launcher !pod {part: launcher, gpus: 0, restartPolicy: Never}
  - &four {parallelism: 4, completions: 4, backoffLimit: 0, template: *worker}
  - &two {parallelism: 2, completions: 2, backoffLimit: 0, template: *worker}
  - &workers {name: workers, template: {spec: *four}}
  - &restarting {kind: JobSet, spec: {failurePolicy: {maxRestarts: 3}, replicatedJobs: [*workers]}}
  - &retrying {kind: JobSet, spec: {replicatedJobs: [{name: workers, template: {spec: {<<: *four, backoffLimit: 3}}}]}}
  - &exclusive {alpha.jobset.sigs.k8s.io/exclusive-topology: example.com/rack}
  - &launched
    kind: JobSet
    spec:
      failurePolicy: {maxRestarts: 3}
      successPolicy: {operator: All, targetReplicatedJobs: [launcher]}
      replicatedJobs:
        - *workers
        - name: launcher
          dependsOn: [{name: workers, status: Ready}]
          template: {spec: {backoffLimit: 0, template: *launcher}}
  - &urgent {urgent: {priority: build-preemptible}}
  # Leaves one of two pods on each of two nodes, once the fillers are deleted.
  - &fillers {pods: {filler-a: {node: a1}, filler-b: {node: a2}}, running: {filler-a: 1, filler-b: 1}}
  - &big {big: {gpus: 2, queue: other}}

lives:
  start-to-end:
    devices: claims
    nodes: {a1: 2, a2: 2}
    steps:
      - {create: {train: *launched}, running: {worker: 4, launcher: 1}}
      - {succeed: [launcher], status: {train: Completed}}

  whole-or-not-at-all:
    devices: extended
    nodes: {a1: 3}
    steps:
      - {create: {train: *restarting}, pending: {worker: 4}}
      - {add: {a2: 1}, running: {worker: 4}}
      - {succeed: [train-workers-0-0-*], running: {worker: 3}}
      - {succeed: [worker], status: {train: Completed}}

  initializers:
    nodes: {a1: 3}
    steps:
      - create:
          train:
            kind: JobSet
            spec:
              replicatedJobs:
                - {name: data, template: {spec: {template: !pod {part: data, gpus: 0, restartPolicy: Never}}}}
                - {name: model, template: {spec: {template: !pod {part: model, gpus: 0, restartPolicy: Never}}}}
                - <<: *workers
                  dependsOn: [{name: data, status: Complete}, {name: model, status: Complete}]
        running: {data: 1, model: 1}
      - {succeed: [data, model], pending: {worker: 4}}
      - {delete: [data, model], pending: {worker: 4}}
      - {add: {a2: 1}, running: {worker: 4}}
      - {keeps: [worker], running: {worker: 4}}
      - {succeed: [worker], status: {train: Completed}}

  in-order:
    nodes: {a1: 2}
    steps:
      - create:
          train:
            kind: JobSet
            spec:
              startupPolicy: {startupPolicyOrder: InOrder}
              replicatedJobs:
                - {name: launcher, template: {spec: {backoffLimit: 0, template: *launcher}}}
                - {name: workers, template: {spec: *two}}
        running: {launcher: 1, worker: 2}
      - {succeed: [worker], running: {launcher: 1}}
      - {succeed: [launcher], status: {train: Completed}}

  exclusive:
    devices: claims
    exclusive: jobset.sigs.k8s.io/job-key
    nodes: {a1: 1, b1: 1, b2: 1, c1: 2}
    steps:
      - create:
          train:
            kind: JobSet
            annotations: *exclusive
            spec: {failurePolicy: {maxRestarts: 3}, replicatedJobs: [{name: workers, replicas: 2, template: {spec: *two}}]}
        running: {worker: 4}
        nodes: {worker: [b1, b2, c1]}
      - {fail: [worker], running: {worker: 4}, nodes: {worker: [b1, b2, c1]}}
      - {succeed: [worker], status: {train: Completed}}

  exclusive-waits-for-a-rack:
    exclusive: jobset.sigs.k8s.io/job-key
    nodes: {a1: 3, b1: 2}
    steps:
      - {create: {train: {<<: *restarting, annotations: *exclusive}}, pending: {worker: 1}}
      - {add: {b2: 2}, running: {worker: 4}, nodes: {worker: [b1, b2]}}

  exclusive-with-a-minimum-of-one:
    nodes: {a1: 3, b1: 4}
    steps:
      - create:
          train:
            kind: JobSet
            annotations: *exclusive
            spec:
              replicatedJobs:
                - {name: workers, template: {metadata: {annotations: {kai.scheduler/batch-min-member: "1"}}, spec: *four}}
        running: {worker: 4}
        nodes: {worker: [b1]}

  scaling:
    nodes: {a1: 3}
    steps:
      - create: {train: {kind: JobSet, spec: {replicatedJobs: [{name: workers, template: {spec: *two}}]}}}
        running: {worker: 2}
      - edit: {train: {replicatedJobs.0.template.spec.parallelism: 3, replicatedJobs.0.template.spec.completions: 3}}
        keeps: [worker]
        running: {worker: 3}
      - edit: {train: {replicatedJobs.0.template.spec.parallelism: 5, replicatedJobs.0.template.spec.completions: 5}}
        keeps: [worker]
        running: {worker: 3}
        pending: {worker: 2}
      - {keeps: [worker], running: {worker: 3}, pending: {worker: 2}}
      - {add: {a2: 2}, keeps: [worker], running: {worker: 5}}
      - edit: {train: {replicatedJobs.0.template.spec.parallelism: 2, replicatedJobs.0.template.spec.completions: 2}}
        running: {worker: 2}

  # A JobSet's templates can change only while it is suspended.
  suspended-and-updated:
    nodes: {a1: 4}
    steps:
      - {create: {train: *restarting}, running: {worker: 4}}
      - {edit: {train: {suspend: true}}, status: {train: Suspended}}
      - pods: {rival: {}}
        edit: {train: {replicatedJobs.0.template.spec.template: !pod {part: updated, restartPolicy: Never}}}
        running: {rival: 1}
      - {edit: {train: {suspend: false}}, running: {rival: 1}, pending: {updated: 4}}
      - {delete: [rival], running: {updated: 4}}

  lost-node:
    devices: claims
    nodes: {a1: 2, a2: 2}
    steps:
      - {create: {train: *restarting}, running: {worker: 4}}
      - {add: {a3: 2}, lose: [a2], running: {worker: 4}, nodes: {worker: [a1, a3]}}

  # Half a gang does no work, so this is the one case in which pods go without a rival.
  lost-node-without-a-spare:
    nodes: {a1: 3, a2: 1}
    steps:
      - create: {train: {kind: JobSet, spec: {replicatedJobs: [{name: workers, template: {spec: {<<: *four, backoffLimit: 6,
          podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}}}}]}}}
        running: {worker: 4}
      - {lose: [a2], evicts: {worker: 3}, pending: {worker: 4}, patience: 240}

  preempted:
    devices: claims
    nodes: {a1: 2, a2: 2}
    steps:
      - {create: {train: *restarting}, running: {worker: 4}}
      - {pods: *urgent, evicts: {worker: 4}, running: {urgent: 1}, pending: {worker: 4}}
      - {delete: [urgent], running: {worker: 4}}
      - {succeed: [worker], status: {train: Completed}}

  preempted-and-failed:
    nodes: {a1: 4}
    steps:
      - {create: {train: {kind: JobSet, spec: {replicatedJobs: [*workers]}}}, running: {worker: 4}}
      - {pods: *urgent, evicts: {worker: 4}, running: {urgent: 1}, status: {train: Failed}}

  launcher-is-no-surplus:
    nodes: {a1: 3}
    steps:
      - create:
          train:
            kind: JobSet
            spec:
              failurePolicy: {maxRestarts: 3}
              replicatedJobs:
                - {name: workers, template: {spec: *two}}
                - name: launcher
                  dependsOn: [{name: workers, status: Ready}]
                  template: {spec: {backoffLimit: 0, template: !pod {part: launcher, restartPolicy: Never}}}
        running: {worker: 2, launcher: 1}
      - {pods: *urgent, evicts: {worker: 2, launcher: 1}, running: {urgent: 1}, pending: {worker: 2}}
      - {delete: [urgent], running: {worker: 2, launcher: 1}}

  slow-restart-in-stages:
    devices: claims
    nodes: {a1: 4}
    steps:
      - {create: {train: *launched}, running: {worker: 4, launcher: 1}}
      - {linger: {train-workers-0-0-*: 20}, fail: [worker], running: {worker: 4, launcher: 1}}

  restart-beside-a-rival:
    nodes: {a1: 4}
    steps:
      - {create: {train: *restarting}, running: {worker: 4}}
      - {pods: {rival: {}}, running: {worker: 4}, pending: {rival: 1}}
      - {fail: [worker], running: {worker: 4}, pending: {rival: 1}}
      - {succeed: [worker], running: {rival: 1}, status: {train: Completed}}

  retry-beside-a-rival:
    devices: claims
    nodes: {a1: 4}
    steps:
      - {create: {train: *retrying}, running: {worker: 4}}
      - {pods: {rival: {}}, running: {worker: 4}, pending: {rival: 1}}
      - {fail: [worker], running: {worker: 4}, pending: {rival: 1}}

  retry-beside-a-protected-rival:
    nodes: {a1: 4}
    queues: {other: {reclaimMinRuntime: 1h}}
    steps:
      - {create: {train: *retrying}, running: {worker: 4}}
      - {pods: {rival: {queue: other}}, running: {worker: 4}, pending: {rival: 1}}
      - {fail: [worker], running: {worker: 4}, pending: {rival: 1}}

  # The Job controller waits 10, 20 and 40 seconds.
  back-off:
    nodes: {a1: 4}
    steps:
      - {create: {train: *retrying}, running: {worker: 4}}
      - {fail: [worker], keeps: [train-workers-0-0-*], running: {worker: 4}}
      - {fail: [worker], keeps: [train-workers-0-0-*], running: {worker: 4}}
      - {fail: [worker], keeps: [train-workers-0-0-*], running: {worker: 4}}

  moved:
    nodes: {a1: 2, a2: 2}
    queues: {other: {quota: 0}}
    steps:
      - *fillers
      - create: {train: {kind: JobSet, spec: {replicatedJobs: [{name: workers, template: {spec: {<<: *two,
          podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}}}}]}}}
        running: {filler-a: 1, filler-b: 1, worker: 2}
      - {delete: [filler-*], running: {worker: 2}}
      - {pods: *big, evicts: {worker: 2}, running: {worker: 2, big: 1}}

  moved-and-restarted:
    devices: claims
    nodes: {a1: 2, a2: 2}
    queues: {other: {quota: 0}}
    steps:
      - *fillers
      - create: {train: {kind: JobSet, spec: {failurePolicy: {maxRestarts: 3}, replicatedJobs: [{name: workers, template: {spec: *two}}]}}}
        running: {filler-a: 1, filler-b: 1, worker: 2}
      - {delete: [filler-*], running: {worker: 2}}
      - {pods: *big, evicts: {worker: 2}, running: {worker: 2, big: 1}}

  not-moved:
    nodes: {a1: 2, a2: 2}
    queues: {other: {quota: 0}}
    steps:
      - *fillers
      - create: {train: {kind: JobSet, spec: {replicatedJobs: [{name: workers, template: {spec: *two}}]}}}
        running: {filler-a: 1, filler-b: 1, worker: 2}
      - {delete: [filler-*], running: {worker: 2}}
      - {pods: *big, running: {worker: 2}, pending: {big: 1}}
