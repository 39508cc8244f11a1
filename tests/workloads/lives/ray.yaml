shapes:
  - &head {rayStartParams: {}, template: !pod {part: head, gpus: 0}}
  - &two {groupName: gpu, replicas: 2, minReplicas: 2, maxReplicas: 8, rayStartParams: {}, template: !pod {part: worker}}
  - &spec {headGroupSpec: *head, workerGroupSpecs: [*two]}
  - &cluster {kind: RayCluster, spec: *spec}
  - &hosts {<<: *two, numOfHosts: 2, minReplicas: 1}
  - &urgent {urgent: {priority: build-preemptible}}
  # Its cluster has 4 CPUs. The head is slow, so that both clusters of a step wait before there is any submitter.
  - &job
    kind: RayJob
    spec:
      entrypoint: python train.py
      shutdownAfterJobFinishes: true
      rayClusterSpec:
        headGroupSpec: {<<: *head, template: !pod {part: head, gpus: 0, cpus: 2, loads: 5}}
        workerGroupSpecs: [{<<: *two, template: !pod {part: worker, cpus: 1}}]
      submitterPodTemplate: !pod {part: submitter, gpus: 0, cpus: 0.5, restartPolicy: Never}
  - &one-job {head: 1, worker: 2, submitter: 1}

lives:
  start-to-end:
    nodes: {a1: 2}
    steps:
      - create:
          ray:
            kind: RayJob
            spec:
              entrypoint: python train.py
              shutdownAfterJobFinishes: true
              rayClusterSpec: *spec
              submitterPodTemplate: !pod {part: submitter, gpus: 0, restartPolicy: Never}
        running: {head: 1, worker: 2, submitter: 1}
      - {succeed: [submitter], status: {ray: Complete}}

  # Two clusters would leave no CPU for a submitter: first on the only node, and then in the limit of `other`.
  submitters-find-room:
    nodes: {a1: 4}
    cpus: 8
    queues: {team: {quota: 4}, other: {quota: 4, cpus: 8}}
    steps:
      - create: {first: *job, second: *job}
        running: *one-job
        pending: {head: 1, worker: 2}
        says: {head: limited by cpu}
      - {succeed: [submitter], running: *one-job}
      - {succeed: [submitter], status: {first: Complete, second: Complete}}
      - add: {a2: 4}
        create: {third: {<<: *job, queue: other}, fourth: {<<: *job, queue: other}}
        running: *one-job
        pending: {head: 1, worker: 2}
        says: {head: would exceed its cpu limit}
      - {succeed: [submitter], running: *one-job}
      - {succeed: [submitter], status: {third: Complete, fourth: Complete}}

  whole-or-not-at-all:
    devices: claims
    nodes: {a1: 1}
    steps:
      - {create: {ray: *cluster}, pending: {head: 1, worker: 2}}
      - {add: {a2: 1}, running: {head: 1, worker: 2}}
      - {delete: [head], keeps: [worker], running: {head: 1, worker: 2}}

  one-rack:
    nodes: {a1: 1, b1: 1, b2: 1}
    steps:
      - create: {ray: {<<: *cluster, annotations: {kai.scheduler/topology-required-placement: example.com/rack}}}
        running: {head: 1, worker: 2}
        nodes: {worker: [b1, b2]}

  scaling:
    devices: claims
    nodes: {a1: 3}
    steps:
      - {create: {ray: *cluster}, running: {head: 1, worker: 2}}
      - {edit: {ray: {workerGroupSpecs.0.replicas: 3}}, keeps: [ray-*], running: {head: 1, worker: 3}}
      - {edit: {ray: {workerGroupSpecs.0.replicas: 5}}, keeps: [ray-*], running: {head: 1, worker: 3}, pending: {worker: 2}}
      - {edit: {ray: {workerGroupSpecs.0.minReplicas: 5}}, keeps: [ray-*], running: {head: 1, worker: 3}, pending: {worker: 2}}
      - {keeps: [ray-*], running: {head: 1, worker: 3}, pending: {worker: 2}}
      - edit: {ray: {workerGroupSpecs.0.minReplicas: 1, workerGroupSpecs.0.replicas: 1}}
        keeps: [head]
        running: {head: 1, worker: 1}

  new-group-without-room:
    nodes: {a1: 2}
    steps:
      - {create: {ray: *cluster}, running: {head: 1, worker: 2}}
      - edit: {ray: {workerGroupSpecs.-: {<<: *two, groupName: more, template: !pod {part: more}}}}
        keeps: [ray-*]
        running: {head: 1, worker: 2}
        pending: {more: 2}
      - {add: {a2: 2}, keeps: [ray-*], running: {head: 1, worker: 2, more: 2}}

  replicas-above-the-maximum:
    nodes: {a1: 2}
    steps:
      - create:
          ray:
            kind: RayCluster
            spec: {headGroupSpec: *head, workerGroupSpecs: [{<<: *two, minReplicas: 0, replicas: 4, maxReplicas: 2}]}
        running: {head: 1, worker: 2}

  replicas-of-two-hosts:
    indivisible: ray.io/worker-group-replica-name
    nodes: {a1: 3}
    steps:
      - create: {ray: {kind: RayCluster, spec: {headGroupSpec: *head, workerGroupSpecs: [*hosts]}}}
        running: {head: 1, worker: 2}
        pending: {worker: 2}
      - {add: {a2: 1}, keeps: [ray-*], running: {head: 1, worker: 4}}
      - {pods: *urgent, evicts: {worker: 2}, keeps: [head], running: {urgent: 1, head: 1, worker: 2}, pending: {worker: 2}}
      - {delete: [urgent], keeps: [ray-*], running: {head: 1, worker: 4}}

  # The other host is evicted while the faulty one still terminates. The rival may not have its GPU.
  faulty-host-of-a-replica:
    devices: claims
    indivisible: ray.io/worker-group-replica-name
    nodes: {a1: 5}
    steps:
      - create: {ray: {kind: RayCluster, spec: {headGroupSpec: *head, workerGroupSpecs: [{<<: *hosts, minReplicas: 2}]}}}
        running: {head: 1, worker: 4}
      - {pods: {rival: {gpus: 2}}, keeps: [ray-*], running: {head: 1, worker: 4}, pending: {rival: 1}}
      - linger: {worker: 20}
        taint: [worker]
        evicts: {worker: 2}
        keeps: [head]
        running: {head: 1, worker: 4}
        pending: {rival: 1}

  updated-beside-a-rival:
    nodes: {a1: 2}
    steps:
      - {create: {ray: {kind: RayCluster, spec: {<<: *spec, upgradeStrategy: {type: Recreate}}}}, running: {head: 1, worker: 2}}
      - {pods: {rival: {}}, running: {head: 1, worker: 2}, pending: {rival: 1}}
      - edit: {ray: {workerGroupSpecs.0.template: !pod {part: updated}}}
        running: {head: 1, updated: 2}
        pending: {rival: 1}

  resumed-without-room:
    nodes: {a1: 4}
    steps:
      - create: {ray: {kind: RayCluster, spec: {headGroupSpec: *head, workerGroupSpecs: [{<<: *two, replicas: 4, minReplicas: 0}]}}}
        running: {head: 1, worker: 4}
      - {edit: {ray: {suspend: true}}, status: {ray: RayClusterSuspended}}
      - {pods: {rival: {}}, running: {rival: 1}}
      - {edit: {ray: {suspend: false}}, running: {rival: 1}, pending: {head: 1, worker: 4}}
      - {delete: [rival], running: {head: 1, worker: 4}}

  lost-node:
    devices: extended
    nodes: {a1: 1, a2: 1}
    steps:
      - {create: {ray: *cluster}, running: {head: 1, worker: 2}}
      - {add: {a3: 1}, lose: [a2], running: {head: 1, worker: 2}, nodes: {worker: [a1, a3]}}

  preempted:
    nodes: {a1: 2}
    steps:
      - {create: {ray: *cluster}, running: {head: 1, worker: 2}}
      - {pods: *urgent, evicts: {head: 1, worker: 2}, running: {urgent: 1}, pending: {head: 1, worker: 2}}
      - {delete: [urgent], running: {head: 1, worker: 2}}

  head-is-not-moved:
    nodes: {a1: 2, a2: 2}
    queues: {other: {quota: 0}}
    steps:
      - {pods: {filler-a: {node: a1}, filler-b: {node: a2}}, running: {filler-a: 1, filler-b: 1}}
      - {create: {ray: *cluster}, running: {filler-a: 1, filler-b: 1, head: 1, worker: 2}}
      - {delete: [filler-*], running: {head: 1, worker: 2}}
      - {pods: {big: {gpus: 2, queue: other}}, running: {head: 1, worker: 2}, pending: {big: 1}}

  # The Job that cleans Redis has the head's template.
  redis-cleanup:
    nodes: {a1: 2}
    steps:
      - create: {ray: {kind: RayCluster, spec: {<<: *spec, gcsFaultToleranceOptions: {redisAddress: "redis:6379"}}}}
        running: {head: 1, worker: 2}
      - {remove: [ray], running: {head: 1}}
      - {succeed: [ray-redis-cleanup-*]}
