# Every replica has two GPUs, and fills a node. The team's quota is two replicas. Training of the other queue has the node t1.
shapes:
  - &old !pod {part: old, gpus: 2, loads: 2}
  - &new !pod {part: new, gpus: 2, loads: 2}
  - &selector {matchExpressions: [{key: example.com/part, operator: In, values: [old, new]}]}
  - &deployment {kind: Deployment, spec: {replicas: 2, selector: *selector, template: *old}}
  - &lws
    kind: LeaderWorkerSet
    spec:
      replicas: 2
      leaderWorkerTemplate: {size: 2, workerTemplate: !pod {part: old, loads: 2}}
      rolloutStrategy: {type: RollingUpdate, rollingUpdateConfiguration: {maxSurge: 1, maxUnavailable: 0}}
  - &ray
    kind: RayService
    spec:
      serveConfigV2: "applications: [{name: model, import_path: model.app}]"
      excludeHeadPodFromServeSvc: true
      rayClusterDeletionDelaySeconds: 2
      rayClusterConfig:
        headGroupSpec: {rayStartParams: {}, template: !pod {part: head, gpus: 0, node: h1}}
        workerGroupSpecs: [{groupName: gpu, replicas: 2, minReplicas: 2, maxReplicas: 8, rayStartParams: {}, template: *old}]
  - &new-pods {serve: {template: *new}}
  - &new-groups {serve: {leaderWorkerTemplate.workerTemplate: !pod {part: new, loads: 2}}}
  - &new-cluster {serve: {rayClusterConfig.workerGroupSpecs.0.template: *new}}
  - &non-preemptible {kai.scheduler/preemptibility: non-preemptible}

  - &retried {podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}}
  - &training
    create:
      train:
        kind: Job
        queue: other
        annotations: {kai.scheduler/batch-min-member: "2"}
        spec: {<<: *retried, parallelism: 2, template: !pod {part: train, node: t1, restartPolicy: Never}}
    running: {train: 2}
  - &tune {tune: {kind: Job, spec: {<<: *retried, template: !pod {part: tune, gpus: 2, restartPolicy: Never}}}}
  - &owner {part: owner, gpus: 2, queue: other}
  - &notebook {notebook: {priority: build}}
  - &pool [a1, a2, a3, a4]
  - &site
    service: serve-*
    nodes: {a1: 2, a2: 2, a3: 2, a4: 2, h1: 0, t1: 2}
    queues: {team: {quota: 4}, other: {quota: 8}}

lives:
  # In the first four, the pool is replaced node by node, at first without room. Then the other queue wants its quota:
  # the team loses its training, then the replica that it has borrowed, and no more.
  deployment-start-to-end:
    <<: *site
    steps:
      - *training
      - {create: {serve: *deployment}, running: {train: 2, old: 2}}
      - {edit: *new-pods, serving: 2, running: {train: 2, new: 2}}
      - {drain: *pool, running: {train: 2, new: 1}, pending: {new: 1}}
      - {add: {b1: 2, b2: 2, b3: 2}, running: {train: 2, new: 2}}
      - {drain: *pool, create: *tune, running: {train: 2, new: 2, tune: 1}}
      - {add: {b4: 2}, scale: {serve: 3}, running: {train: 2, new: 2, tune: 1}, pending: {new: 1}, says: {new: quota}}
      - pods: {first: *owner, second: *owner, third: *owner}
        evicts: {tune: 1}
        serving: 2
        running: {train: 2, new: 2, owner: 2}
        pending: {new: 1, tune: 1, owner: 1}

  semi-preemptible-deployment:
    <<: *site
    devices: claims
    steps:
      - *training
      - {create: {serve: {<<: *deployment, labels: {kai.scheduler/preemptibility: semi-preemptible}}}, running: {train: 2, old: 2}}
      - {edit: *new-pods, serving: 2, running: {train: 2, new: 2}}
      - {drain: *pool, running: {train: 2, new: 1}, pending: {new: 1}}
      - {add: {b1: 2, b2: 2, b3: 2}, running: {train: 2, new: 2}}
      - {drain: *pool, create: *tune, running: {train: 2, new: 2, tune: 1}}
      - {add: {b4: 2}, scale: {serve: 3}, running: {train: 2, new: 3, tune: 1}}
      - {pods: {first: *owner}, evicts: {tune: 1}, running: {train: 2, new: 3, owner: 1}, pending: {tune: 1}}
      - pods: {second: *owner, third: *owner}
        evicts: {new: 1}
        serving: 2
        running: {train: 2, new: 2, owner: 2}
        pending: {new: 1, tune: 1, owner: 1}

  lws-start-to-end:
    <<: *site
    steps:
      - *training
      - {create: {serve: *lws}, running: {train: 2, old: 4}}
      - {edit: *new-groups, serving: 2, running: {train: 2, new: 4}}
      - {drain: *pool, running: {train: 2, new: 2}, pending: {new: 2}}
      - {add: {b1: 2, b2: 2, b3: 2}, running: {train: 2, new: 4}}
      - {drain: *pool, create: *tune, running: {train: 2, new: 4, tune: 1}}
      - {add: {b4: 2}, scale: {serve: 3}, running: {train: 2, new: 6, tune: 1}}
      - {pods: {first: *owner}, evicts: {tune: 1}, running: {train: 2, new: 6, owner: 1}, pending: {tune: 1}}
      - pods: {second: *owner, third: *owner}
        evicts: {new: 2}
        serving: 2
        running: {train: 2, new: 4, owner: 2}
        pending: {new: 2, tune: 1, owner: 1}
      - {pods: *notebook, running: {train: 2, new: 4, owner: 2}, pending: {new: 2, tune: 1, owner: 1, notebook: 1}}

  ray-start-to-end:
    <<: *site
    devices: extended
    steps:
      - *training
      - {create: {serve: *ray}, running: {train: 2, head: 1, old: 2}}
      - {edit: *new-cluster, serving: 2, running: {train: 2, head: 1, new: 2}}
      - {drain: *pool, running: {train: 2, head: 1, new: 1}, pending: {new: 1}}
      - {add: {b1: 2, b2: 2, b3: 2}, running: {train: 2, head: 1, new: 2}}
      - {drain: *pool, create: *tune, running: {train: 2, head: 1, new: 2, tune: 1}}
      - {add: {b4: 2}, scale: {serve: 3}, running: {train: 2, head: 1, new: 3, tune: 1}}
      - {pods: {first: *owner}, evicts: {tune: 1}, running: {train: 2, head: 1, new: 3, owner: 1}, pending: {tune: 1}}
      - pods: {second: *owner, third: *owner}
        evicts: {new: 1}
        serving: 2
        running: {train: 2, head: 1, new: 2, owner: 2}
        pending: {new: 1, tune: 1, owner: 1}
      - {pods: *notebook, running: {train: 2, head: 1, new: 2, owner: 2}, pending: {new: 1, tune: 1, owner: 1, notebook: 1}}

  # The surge group stays to the end, so the last group borrows when no old pod is left.
  non-preemptible-lws:
    <<: *site
    steps:
      - {create: {serve: {<<: *lws, labels: *non-preemptible}}, running: {old: 4}}
      - {edit: *new-groups, serving: 2, running: {new: 4}}
      - {scale: {serve: 3}, running: {new: 4}, pending: {new: 2}}

  non-preemptible-ray:
    <<: *site
    steps:
      - {create: {serve: {<<: *ray, labels: *non-preemptible}}, running: {head: 1, old: 2}}
      - {edit: *new-cluster, serving: 2, running: {head: 1, new: 2}}

  rollout-at-the-limit:
    <<: *site
    queues: {team: {quota: 4, limit: 4}}
    steps:
      - {create: {serve: *deployment}, running: {old: 2}}
      - {edit: *new-pods, running: {old: 2}, pending: {new: 1}, says: {new: "maxUnavailable: 1"}}
      - {edit: {serve: {strategy.rollingUpdate.maxUnavailable: 1}}, running: {new: 2}}

  lws-rollout-at-the-limit:
    <<: *site
    queues: {team: {quota: 4, limit: 4}}
    steps:
      - {create: {serve: *lws}, running: {old: 4}}
      - {edit: *new-groups, running: {old: 4}, pending: {new: 2}, says: {new: "maxUnavailable: 1 and maxSurge: 0"}}
      - {edit: {serve: {rolloutStrategy.rollingUpdateConfiguration: {maxUnavailable: 1, maxSurge: 0}}}, running: {new: 4}}

  # The old cluster is still there, but gets no requests any more.
  reclaim-after-rays-switch:
    service: serve-*
    nodes: {a1: 2, a2: 2, a3: 2, a4: 2, h1: 0}
    queues: {team: {quota: 4}, other: {quota: 4}}
    steps:
      - {create: {serve: *ray}, edit: {serve: {rayClusterDeletionDelaySeconds: 3600}}, running: {head: 1, old: 2}}
      - {edit: *new-cluster, running: {head: 2, old: 2, new: 2}}
      - {pods: {first: *owner, second: *owner}, evicts: {old: 2}, running: {head: 2, new: 2, owner: 2}, pending: {old: 2}}

  stuck-rollout:
    service: serve-*
    nodes: {a1: 2, a2: 2, a3: 2}
    queues: {team: {quota: 4}, other: {quota: 2}}
    steps:
      - {create: {serve: *deployment}, running: {old: 2}}
      - {edit: {serve: {template: !pod {part: new, gpus: 2, loads: 3600}}}, running: {old: 2, new: 1}}
      - {pods: {first: *owner}, evicts: {new: 1}, serving: 2, running: {old: 2, owner: 1}, pending: {new: 1}}

  # Here a replica has one GPU, and each is in the way of a job.
  moved-in-turn:
    service: serve-*
    nodes: {a1: 2, a2: 2}
    queues: {other: {quota: 0}}
    steps:
      - create:
          serve:
            kind: Deployment
            spec:
              replicas: 2
              selector: *selector
              template: !pod
                part: old
                loads: 5
                priorityClassName: train
                affinity:
                  podAntiAffinity:
                    requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: *selector}]
        running: {old: 2}
      - {pods: {first: *owner, second: *owner}, running: {old: 2}, pending: {owner: 2}}
      - {add: {b1: 1, b2: 1}, evicts: {old: 2}, running: {old: 2, owner: 2}}
