# A workload called w over time, on one node with `cpu` (100) for pods of one each. Every step is checked as it was
# reached, and in a scheduler that reads the same objects in another order.
#
# A step may have `edit` (a merge patch of the workload; with `unseen` its PodGroup lags behind), `jobs` (by name, fields
# or `gone`) and `pods` (names by state). Pods are `<replicated job>-<Job>-<index>` in a JobSet, `<group>-<replica>-<host>`
# in Ray, and `<role>-<index>` elsewhere; they get `labels` and `notes`. `tree` is the minimum now, as in workloads.yaml,
# `whole` that with the `later` pods, and `binds` are the pods that get a node.
initializers finish, and their pods go:
  of: &jobset jobset.x-k8s.io/v1alpha2 JobSet
  spec: &tune
    replicatedJobs:
      - {name: data}
      - {name: model}
      - name: node
        dependsOn: [{name: data, status: Complete}, {name: model, status: Complete}]
        template: &two {spec: {parallelism: 2, template: &pod {spec: {schedulerName: dra-scheduler, containers: [{name: c, resources: {requests: {cpu: 1}}}]}}}}
  steps:
    - {jobs: {data-0: {}, model-0: {}}, pods: {pending: data-0-0}, tree: &first "3(data:1(1) model:1(1) node:1(0))", binds: ""}
    - {pods: {pending: model-0-0}, binds: data-0-0 model-0-0}
    - {jobs: {data-0: &done {status: {succeeded: 1}}}, pods: {done: data-0-0}, tree: "3(data:1(0) model:1(1) node:1(0))"}
    - {jobs: {model-0: *done}, pods: {gone: data-0-0 model-0-0}}
    - {jobs: {node-0: {}}, pods: {pending: node-0-0}, tree: &last "3(data:1(0) model:1(0) node:1(2))", binds: ""}
    - {pods: {pending: node-0-1}, binds: node-0-0 node-0-1}
    - {jobs: {data-0: gone, model-0: gone}, tree: *last}
a restart is seen before the status of the JobSet:
  of: *jobset
  spec: {replicatedJobs: [{name: a}, {name: b}]}
  steps:
    - edit: {status: {replicatedJobsStatus: [{name: a, succeeded: 1}]}}
      jobs: {b-0: {}}
      pods: {pending: b-0-0}
      labels: {jobset.sigs.k8s.io/restart-attempt: "0"}
      binds: b-0-0
    - jobs: {b-0: {}}
      pods: {gone: b-0-0, pending: b-0-1}
      labels: &again {jobset.sigs.k8s.io/restart-attempt: "1"}
      tree: "2(a:1(1) b:1(1))"
      binds: ""
    - {jobs: {a-0: {}}, pods: {pending: a-0-0}, labels: *again, binds: a-0-0 b-0-1}
a pod of the last attempt does not count for the new one:
  of: *jobset
  spec: {replicatedJobs: [{name: a}, {name: b}]}
  steps:
    - {jobs: {a-0: {}, b-0: {}}, pods: {running: a-0-0 b-0-0}, labels: {jobset.sigs.k8s.io/restart-attempt: "0"}}
    - {jobs: {a-0: {}}, pods: {gone: a-0-0, pending: a-0-1}, labels: *again, binds: ""}
    - {jobs: {b-0: {}}, pods: {pending: b-0-1}, labels: *again, binds: a-0-1 b-0-1}
a launcher is required from its Job to its completion:
  of: *jobset
  spec: {replicatedJobs: [{name: node, template: *two}, {name: launcher, dependsOn: [{name: node, status: Ready}], template: {spec: {template: *pod}}}]}
  steps:
    - jobs: {node-0: {}}
      pods: {pending: node-0-0 node-0-1}
      tree: &before "2(node:1(2) launcher:1(0))"
      whole: &both "2(node:1(2) launcher:1(1))"
      later: {launcher-replica-0: 1}
      binds: node-0-0 node-0-1
    - {jobs: {launcher-0: {}}, tree: *both}
    - {pods: {pending: launcher-0-0}, later: {}, binds: launcher-0-0}
    - {jobs: {launcher-0: {spec: {suspend: true}}}, pods: {gone: launcher-0-0}, tree: *before}
    - {jobs: {launcher-0: *done}, tree: *before, whole: *before, later: {}}
exclusive Jobs begin with their first pods:
  of: *jobset
  notes: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack}
  spec: &slices {replicatedJobs: [{name: s, replicas: 2, template: {spec: {parallelism: 3}}}]}
  steps:
    - jobs: {s-0: {}, s-1: {}}
      pods: {pending: s-0-0 s-1-0}
      tree: "1(s:2(1 1))"
      whole: "1(s:2(3@rack 3@rack))"
      later: {s-replica-0: 2, s-replica-1: 2}
      binds: s-0-0 s-1-0
    - {pods: {pending: s-0-1}, tree: "1(s:2(3 1))", later: {s-replica-0: 1, s-replica-1: 2}}
    - {pods: {running: s-0-1 s-0-2 s-1-1 s-1-2}, tree: "1(s:2(3 3))", later: {}}
    # The webhook refuses the lost follower until the new first pod has a node.
    - {pods: {gone: s-1-2, pending: s-1-0}, tree: "1(s:2(3 2))", binds: s-1-0}
with node selectors all pods are created at once:
  of: *jobset
  notes: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack, alpha.jobset.sigs.k8s.io/node-selector: "true"}
  spec: *slices
  steps: [{jobs: {s-0: {}, s-1: {}}, pods: {pending: s-0-0 s-1-0}, tree: "1(s:2(3 3))", later: {}, binds: ""}]
the new pods of a JobSet come together:
  of: *jobset
  cpu: 3
  spec: &pair {replicatedJobs: [{name: a, template: *two}]}
  steps:
    - &start {jobs: {a-0: {}}, pods: {pending: a-0-0 a-0-1}, binds: a-0-0 a-0-1}
    - &grow {edit: {spec: {replicatedJobs: [{name: a, template: {spec: {parallelism: 4}}}]}}, pods: {pending: a-0-2 a-0-3}, binds: ""}
but a replacement does not wait for them:
  of: *jobset
  cpu: 2
  spec: *pair
  steps: [*start, *grow, {pods: {gone: a-0-1, pending: a-0-4}, binds: a-0-2}]

an annotated Job counts the pods that succeeded and are gone:
  of: batch/v1 Job
  notes: {kai.scheduler/batch-min-member: "3"}
  spec: {parallelism: 3, completions: 3}
  steps:
    - {pods: {pending: p-2}, binds: ""}
    - {edit: {status: {succeeded: 1}}, pods: {done: p-0}, binds: ""}
    - {edit: {status: {succeeded: 2}}, binds: p-2}
an annotation is raised before the group is:
  of: batch/v1 Job
  notes: {kai.scheduler/batch-min-member: "2"}
  spec: {parallelism: 3}
  steps:
    - {pods: {pending: p-0}}
    - {edit: {metadata: {annotations: {kai.scheduler/batch-min-member: "3"}}}, unseen: true, pods: {pending: p-1}, tree: "3", binds: ""}

workers come after a ready leader:
  of: &lws leaderworkerset.x-k8s.io/v1 LeaderWorkerSet
  spec: {startupPolicy: LeaderReady, leaderWorkerTemplate: {size: 3, workerTemplate: *pod}}
  steps:
    - {pods: {pending: leader-0}, tree: "2(1 0)", whole: "2(1 2)", later: {workers: 2}, binds: leader-0}
    - {pods: {pending: worker-1}, tree: "2(1 2)", later: {workers: 1}}
    - {pods: {running: worker-1 worker-2}, later: {}}
    - {pods: {gone: worker-2}, tree: "2(1 2)", later: {}}
an exclusive replica keeps a level of its own:
  of: *lws
  notes: {leaderworkerset.sigs.k8s.io/exclusive-topology: rack, kai.scheduler/topology-required-placement: zone}
  spec: {leaderWorkerTemplate: {size: 4, subGroupPolicy: {subGroupSize: 2}}}
  steps:
    - pods: {pending: leader-0}
      tree: "2(segment-0:2(1 0) segment-1:1(0))@zone"
      whole: "1(.rack:2(segment-0:2(1 1) segment-1:1(2))@zone)@rack"
      later: {workers-0: 1, workers-1: 2}
      binds: leader-0
a replica of an earlier revision keeps the placement of its leader:
  of: *lws
  spec: {placementPolicy: {type: ExclusiveTopology, topology: zone}, leaderWorkerTemplate: {size: 3, workerTemplate: *pod}}
  steps:
    - {pods: {pending: leader-0}, notes: &in-rack {leaderworkerset.sigs.k8s.io/exclusive-topology: rack}, whole: "2(1 2)@rack"}
    - edit: {spec: {placementPolicy: {type: None}}}
      pods: {pending: leader-0}
      notes: *in-rack
      whole: "2(1 2)@rack"
      later: {workers: 2}
      binds: leader-0
    - {pods: {pending: leader-0}, tree: "2(1 2)", binds: ""}
a replica has the size and the revision of its leader:
  of: *lws
  spec: {leaderWorkerTemplate: {size: 2}}
  steps:
    - pods: {running: leader-0 worker-1}
      notes: {leaderworkerset.sigs.k8s.io/size: "2"}
      labels: {leaderworkerset.sigs.k8s.io/template-revision-hash: z}
    - {edit: {spec: {leaderWorkerTemplate: {size: 9}}}, tree: "2(1 1)"}
    - pods: {pending: leader-0 worker-2}
      notes: &three {leaderworkerset.sigs.k8s.io/size: "3"}
      labels: &new {leaderworkerset.sigs.k8s.io/template-revision-hash: a}
      tree: "2(1 2)"
      binds: ""
    - {pods: {pending: worker-1}, notes: *three, labels: *new, binds: leader-0 worker-1 worker-2}

a cluster without a minimum starts with all workers, each time:
  of: &ray ray.io/v1 RayCluster
  spec: {workerGroupSpecs: [{groupName: g, replicas: 9, maxReplicas: 2}]}
  steps:
    - {pods: {pending: head g-0-0}, tree: "2(1 2)", binds: ""}
    - {pods: {pending: g-1-0}, binds: g-0-0 g-1-0 head}
    - {tree: "2(1 0)"}
    - {pods: {gone: head g-0-0 g-1-0, pending: head g-2-0}, tree: "2(1 2)", binds: ""}
    - {pods: {pending: redis-cleanup}, binds: redis-cleanup}
under Kueue, no pods are awaited of a suspended group or beyond maxReplicas:
  of: *ray
  spec:
    enableInTreeAutoscaling: true
    workerGroupSpecs: [{groupName: g, replicas: 9, maxReplicas: 2}, {groupName: h, replicas: 3, suspend: true}]
  also:
    apiVersion: kueue.x-k8s.io/v1beta2
    kind: Workload
    metadata: {name: w, namespace: default}
    spec: {podSets: [{name: head}, {name: g, count: 9}, {name: h, count: 3}]}
    status: {admission: {clusterQueue: all}, conditions: [{type: Admitted, status: "True"}]}
  steps:
    - {pods: {pending: head}, labels: {kueue.x-k8s.io/podset: head}, notes: &admitted {kueue.x-k8s.io/workload: w}, binds: ""}
    - {pods: {pending: g-0-0}, labels: {kueue.x-k8s.io/podset: g}, notes: *admitted, tree: "3(1 2 0)", binds: ""}
    - {pods: {pending: g-1-0}, labels: {kueue.x-k8s.io/podset: g}, notes: *admitted, binds: g-0-0 g-1-0 head}
halves of two replicas are no replica:
  of: *ray
  cpu: 4
  spec: {workerGroupSpecs: [{groupName: g, minReplicas: 1, numOfHosts: 2}]}
  steps:
    - {pods: {pending: head g-0-0 g-1-0}, tree: "2(1 g:1(2 2))", binds: ""}
    - {pods: {pending: g-1-1}, binds: g-1-0 g-1-1 head}
    - {pods: {pending: g-0-1}, binds: ""}
a running cluster grows pod by pod, and gets a new head without its new group:
  of: *ray
  cpu: 3
  spec: {workerGroupSpecs: [{groupName: g, minReplicas: 1}]}
  steps:
    - {pods: {pending: head g-0-0}, binds: g-0-0 head}
    - {edit: {spec: {workerGroupSpecs: [&more {groupName: g, minReplicas: 3}]}}, pods: {pending: g-1-0 g-2-0}, tree: "2(1 3)", binds: g-1-0}
    - {edit: {spec: {workerGroupSpecs: [*more, {groupName: h, minReplicas: 2}]}}, pods: {pending: h-0-0 h-1-0}, binds: ""}
    - {pods: {pending: head}, binds: head}
a replacement joins the group that KAI has written:
  of: *ray
  spec: {workerGroupSpecs: [{groupName: g, minReplicas: 2}]}
  also:
    apiVersion: scheduling.run.ai/v2alpha2
    kind: PodGroup
    metadata: {name: pg-of-kai, namespace: default}
    spec: {minMember: 3}
  steps:
    - {pods: {running: head g-0-0}, notes: {pod-group-name: pg-of-kai}}
    - {pods: {pending: g-1-0}, tree: "3", binds: g-1-0}
    - {pods: {gone: head g-0-0}, tree: "2(1 2)"}

a launcher does not stand in for a worker:
  of: &mpi kubeflow.org/v2beta1 MPIJob
  spec:
    launcherCreationPolicy: WaitForWorkersReady
    runPolicy: {schedulingPolicy: {minAvailable: 2}}
    mpiReplicaSpecs: {Launcher: {template: *pod}, Worker: {replicas: 3}}
  steps:
    - {pods: {pending: worker-0 worker-1}, tree: "2(3 0)", later: {launcher: 1}, binds: ""}
    - {pods: {pending: worker-2}, binds: worker-0 worker-1 worker-2}
    - {jobs: {launcher: {}}, pods: {pending: launcher-0}, tree: "2(2 1)", binds: launcher-0}
    - {pods: {gone: worker-1 worker-2, pending: worker-0 launcher-0}, tree: "2(2 1)", later: {}, binds: ""}
no launcher is expected of a job that has failed:
  of: *mpi
  spec: {launcherCreationPolicy: WaitForWorkersReady, mpiReplicaSpecs: {Launcher: {template: *pod}, Worker: {}}}
  steps:
    - {pods: {running: worker-0}, later: {launcher: 1}}
    - {edit: {status: {conditions: [{type: Failed, status: "True"}]}}, later: {}}

an index that has failed for good is not awaited:
  of: *jobset
  spec: {replicatedJobs: [{name: a, template: {spec: &sweep {parallelism: 3, completions: 3, backoffLimitPerIndex: 1}}}]}
  steps:
    - {jobs: {a-0: {spec: *sweep}}, pods: {pending: a-0-0 a-0-1 a-0-2}, binds: a-0-0 a-0-1 a-0-2}
    - {pods: {gone: a-0-0, pending: a-0-1 a-0-2}, binds: ""}
    - {jobs: {a-0: {spec: *sweep, status: {failedIndexes: "0"}}}, binds: a-0-1 a-0-2}
