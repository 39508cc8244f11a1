shapes:
  - &worker !pod {part: worker, restartPolicy: Never}
  - &workers {name: workers, template: {spec: {parallelism: 2, completions: 2, backoffLimit: 0, template: *worker}}}
  - &train {train: {kind: JobSet, local_queue: team, spec: {failurePolicy: {maxRestarts: 3}, replicatedJobs: [*workers]}}}
  - &group {size: 2, leaderTemplate: !pod {part: leader}, workerTemplate: !pod {part: worker}}
  - &serve {serve: {kind: LeaderWorkerSet, local_queue: team, spec: {replicas: 1, leaderWorkerTemplate: *group}}}
  - &urgent
    urgent:
      kind: Job
      local_queue: team
      labels: {kueue.x-k8s.io/priority-class: high}
      spec: {parallelism: 2, completions: 2, template: !pod {part: urgent, restartPolicy: Never}}
  - &preempting {team: {quota: 2, limit: 2, preemption: {withinClusterQueue: LowerPriority}}}
  - &rival {rival: {priority: build-preemptible}}

lives:
  # Kueue admits the launcher with the workers, but it is created only once they are ready.
  jobset-admitted:
    devices: claims
    nodes: {a1: 1}
    kueue: {}
    steps:
      - create:
          train:
            kind: JobSet
            local_queue: team
            spec:
              successPolicy: {operator: All, targetReplicatedJobs: [launcher]}
              replicatedJobs:
                - *workers
                - name: launcher
                  dependsOn: [{name: workers, status: Ready}]
                  template: {spec: {backoffLimit: 0, template: !pod {part: launcher, gpus: 0, restartPolicy: Never}}}
        pending: {worker: 2}
        admitted: {worker: team}
      - {add: {a2: 1}, running: {worker: 2, launcher: 1}, admitted: {worker: team, launcher: team}}
      - {succeed: [launcher], status: {train: Completed}, kueue: {jobset-train-*: Finished}}

  # The winner must start sooner than a held place would end.
  jobset-preempted:
    nodes: {a1: 1, a2: 1}
    kueue: {queues: *preempting}
    steps:
      - {create: *train, running: {worker: 2}}
      - {create: *urgent, running: {urgent: 2}, kueue: {jobset-train-*: Preempted}, patience: 45}
      - {succeed: [urgent], running: {worker: 2}, admitted: {worker: team}}

  jobset-loses-a-member:
    devices: claims
    nodes: {a1: 1, a2: 1}
    kueue: {}
    steps:
      - {create: *train, running: {worker: 2}}
      - {pods: *rival, keeps: [worker], running: {worker: 2}, pending: {rival: 1}}
      - {fail: [worker], running: {worker: 2}, pending: {rival: 1}, admitted: {worker: team}}

  # Each group has its own Workload. The second lacks room, and the third quota.
  lws-admitted:
    devices: claims
    nodes: {a1: 3}
    kueue: {queues: {team: {quota: 4, limit: 4}}}
    steps:
      - {create: *serve, running: {leader: 1, worker: 1}, admitted: {serve-*: team}}
      - edit: {serve: {replicas: 2}}
        keeps: [serve-0*]
        running: {leader: 1, worker: 1}
        pending: {leader: 1, worker: 1}
        admitted: {serve-*: team}
      - add: {a2: 3}
        edit: {serve: {replicas: 3}}
        keeps: [serve-0*]
        running: {leader: 2, worker: 2}
        pending: {leader: 1, worker: 1}

  # No owner is suspended: the pods come back at once, behind Kueue's gate.
  lws-preempted:
    nodes: {a1: 1, a2: 1}
    kueue: {queues: *preempting}
    steps:
      - {create: *serve, running: {leader: 1, worker: 1}}
      - create: *urgent
        running: {urgent: 2}
        pending: {leader: 1, worker: 1}
        kueue: {leaderworkerset-serve-*: Preempted}
        patience: 45
      - {succeed: [urgent], running: {leader: 1, worker: 1}, admitted: {serve-*: team}}

  lws-loses-a-member:
    devices: claims
    nodes: {a1: 1, a2: 1}
    kueue: {}
    steps:
      - {create: *serve, running: {leader: 1, worker: 1}}
      - {pods: *rival, keeps: [serve-*], running: {leader: 1, worker: 1}, pending: {rival: 1}}
      - {delete: [worker], running: {leader: 1, worker: 1}, pending: {rival: 1}, admitted: {serve-*: team}}
