# A workload called w, and its PodGroups. `2` is a minimum of pods, `1(a:2 b:3)` one of subgroups; `/4` is the number of
# pods in a leaf where that differs, and `@rack` a required level. `has` are fields of every group's spec.
a Job is no gang: {of: &job batch/v1 Job, spec: &four {parallelism: 4, template: &pod {spec: &podspec {containers: [{name: c, image: i}]}}}, groups: []}
a minimum of 1 is not written: {of: *job, notes: {batch-min-member: "1"}, spec: *four, groups: []}
an annotated Job:
  of: *job
  labels: {kai.scheduler/queue: q, kai.scheduler/preemptibility: non-preemptible}
  notes: {batch-min-member: "3", preemption-delay: 5m, staleness-grace-period: 9s}
  spec: *four
  groups: [3/4]
  has: {queue: q, priorityClassName: train, preemptibility: non-preemptible, preemptionDelay: 5m, stalenessGracePeriod: 9s}
a constraint alone is written: {of: *job, notes: {topology-required-placement: rack}, spec: *four, groups: [1/4@rack]}
a Job that asks Kubernetes for a gang: {of: *job, spec: {<<: *four, scheduling: {schedulingPolicy: {gang: {}}}}, groups: [4]}
and for a smaller one in a rack:
  of: *job
  spec: {<<: *four, scheduling: {schedulingPolicy: {gang: {minCount: 2}}, schedulingConstraints: {topology: [{key: rack}]}}}
  groups: [2/4@rack]
an owner can opt out: {of: *job, notes: {batch-min-member: "3", skip-podgrouper: "true"}, spec: *four, groups: []}
a minimum that is no number: {of: *job, notes: {batch-min-member: "-2"}, spec: *four, problem: must be a whole number}
a delay that is no duration: {of: *job, notes: {batch-min-member: "2", preemption-delay: "5"}, spec: *four, problem: a duration}
a Deployment is no gang: {of: apps/v1 Deployment, spec: &three {replicas: 3, template: *pod}, groups: []}
an annotated Deployment: {of: apps/v1 Deployment, notes: {batch-min-member: "2"}, spec: *three, groups: [2/3], has: {priorityClassName: inference}}
an annotated StatefulSet: {of: apps/v1 StatefulSet, notes: {batch-min-member: "3"}, spec: *three, groups: [3]}
the Deployment of a Knative revision:
  of: apps/v1 Deployment
  spec: {replicas: 3, template: {metadata: {annotations: {autoscaling.knative.dev/min-scale: "2"}}, spec: *podspec}}
  groups: []
an unknown kind with annotated pods:
  of: example.com/v1 Thing
  spec: {replicas: 2, template: {metadata: {annotations: {kai.scheduler/batch-min-member: "2"}}, spec: *podspec}}
  groups: [2]
a Workflow is no group: {of: argoproj.io/v1alpha1 Workflow, labels: {kai.scheduler/queue: q}, spec: {}, groups: []}

JobSet:
  of: &jobset jobset.x-k8s.io/v1alpha2 JobSet
  spec: {replicatedJobs: &jobs [&a {name: a, template: {spec: {template: *pod}}}, &b {name: b, replicas: 2, template: {spec: *four}}]}
  groups: ["2(a:1(a-replica-0:1) b:2(b-replica-0:4 b-replica-1:4))"]
JobSet in order:
  of: *jobset
  spec: {startupPolicy: {startupPolicyOrder: InOrder}, replicatedJobs: *jobs}
  groups: &first ["2(a:1(a-replica-0:1) b:2(b-replica-0:4 b-replica-1:4))"]
JobSet with dependsOn: {of: *jobset, spec: {replicatedJobs: [*a, {<<: *b, dependsOn: [{name: a, status: Complete}]}]}, groups: *first}
JobSet with a minimum: {of: *jobset, notes: {batch-min-member: "1"}, spec: {replicatedJobs: *jobs}, groups: ["1(a:1(a-replica-0:1) b:2(b-replica-0:4 b-replica-1:4))"]}
JobSet with few completions and too high a minimum:
  of: *jobset
  notes: {batch-min-member: "9"}
  spec: {replicatedJobs: [{name: a, template: {spec: {<<: *four, completions: 2}}}]}
  groups: ["1(a:1(a-replica-0:2))"]
JobSet with an annotated template:
  of: *jobset
  spec:
    replicatedJobs:
      - name: a
        template: {metadata: {annotations: {kai.scheduler/batch-min-member: "3", kai.scheduler/topology-required-placement: rack}}, spec: *four}
  groups: ["1(a:1(a-replica-0:3/4@rack))"]
JobSet with too many Jobs: {of: *jobset, spec: {replicatedJobs: [*a, {name: b, replicas: 99999}]}, problem: the limit is 10000}
JobSet that cannot be read: {of: *jobset, spec: {startupPolicy: 3, replicatedJobs: *jobs}, problem: $.spec.startupPolicy}

TFJob: {of: kubeflow.org/v1 TFJob, spec: {tfReplicaSpecs: {PS: &one {template: *pod}, Worker: *three}}, groups: [4]}
XGBoostJob: {of: kubeflow.org/v1 XGBoostJob, spec: {xgbReplicaSpecs: &torch {Master: *one, Worker: *three}}, groups: [4]}
JAXJob with minAvailable:
  {of: kubeflow.org/v1 JAXJob, spec: {runPolicy: {schedulingPolicy: {minAvailable: 2}}, jaxReplicaSpecs: {Worker: *three}}, groups: [2/3]}
MPIJob: {of: kubeflow.org/v1 MPIJob, spec: {mpiReplicaSpecs: &mpi {Launcher: *one, Worker: *three}}, groups: ["2(launcher:1 worker:3)"]}
MPIJob before its launcher exists:
  {of: kubeflow.org/v2beta1 MPIJob, spec: {launcherCreationPolicy: WaitForWorkersReady, mpiReplicaSpecs: {Launcher: {}, Worker: *three}}, groups: ["2(worker:3 launcher:0)"]}
MPIJob once its launcher exists:
  {of: kubeflow.org/v2beta1 MPIJob, spec: {launcherCreationPolicy: WaitForWorkersReady, mpiReplicaSpecs: *mpi}, groups: ["2(worker:3 launcher:1)"]}
PyTorchJob: {of: &pytorch kubeflow.org/v1 PyTorchJob, spec: {pytorchReplicaSpecs: *torch}, groups: ["2(master:1 worker:3)"]}
PyTorchJob, elastic: {of: *pytorch, spec: &elastic {elasticPolicy: {minReplicas: 2}, pytorchReplicaSpecs: *torch}, groups: ["2(master:1 worker:1/3)"]}
PyTorchJob in segments:
  of: *pytorch
  notes: {segment-size: "2", segment-topology-required-placement: rack}
  spec: {pytorchReplicaSpecs: *torch}
  groups: ["2(master:1 worker:2(worker-0:2@rack worker-1:1@rack))"]
PyTorchJob in segments, elastic: {of: *pytorch, notes: {segment-size: "2"}, spec: *elastic, groups: ["2(master:1 worker:2(worker-0:2 worker-1:0/1))"]}

RayCluster:
  of: ray.io/v1 RayCluster
  spec:
    headGroupSpec: *one
    workerGroupSpecs: [{<<: *three, groupName: Big_GPU, minReplicas: 2, numOfHosts: 2}, {<<: *three, groupName: b, suspend: true}]
  groups: ["3(headgroup:1 big-gpu:2(big-gpu.big_gpu-0:2 big-gpu.big_gpu-1:2 big-gpu.big_gpu-2:2) b:0)"]
RayJob:
  of: ray.io/v1 RayJob
  labels: {ray.io/priority-class-name: high, priorityClassName: low}
  spec: {rayClusterSpec: &ray {headGroupSpec: *one, workerGroupSpecs: [{<<: *three, groupName: a}]}}
  groups: ["3(headgroup:1 a:3 rayjob-submitter:0)"]
  has: {priorityClassName: high}
RayService with an autoscaler:
  of: ray.io/v1 RayService
  labels: {kai.scheduler/queue: q}
  spec: {rayClusterConfig: {<<: *ray, enableInTreeAutoscaling: true}}
  groups: ["2(headgroup:1 a:0/3)"]
  has: {queue: q}

LeaderWorkerSet:
  of: &lws leaderworkerset.x-k8s.io/v1 LeaderWorkerSet
  spec: {replicas: 2, leaderWorkerTemplate: {size: 3, leaderTemplate: *pod, workerTemplate: *pod}}
  groups: ["2(leader:1 workers:2)", "2(leader:1 workers:2)"]
LeaderWorkerSet before its leader is ready:
  {of: *lws, spec: {startupPolicy: LeaderReady, leaderWorkerTemplate: {size: 3, leaderTemplate: *pod}}, groups: ["2(leader:1 workers:0)"]}
LeaderWorkerSet in segments:
  of: *lws
  spec: {leaderWorkerTemplate: {size: 4, subGroupPolicy: {subGroupSize: 2}, workerTemplate: *pod}}
  groups: ["2(segment-0:2(leader:1 workers-0:1) segment-1:1(workers-1:2))"]
LeaderWorkerSet in segments with an extra leader:
  of: *lws
  notes: {segment-size: "2"}
  spec: {leaderWorkerTemplate: {size: 5, workerTemplate: *pod}}
  groups: ["2(segment-0:2(leader:1 workers-0:2) segment-1:1(workers-1:2))"]
LeaderWorkerSet in segments of one:
  of: *lws
  spec: {leaderWorkerTemplate: {size: 3, subGroupPolicy: {subGroupSize: 1}, workerTemplate: *pod}}
  groups: ["3(segment-0:1(leader:1) segment-1:1(workers-1:1) segment-2:1(workers-2:1))"]
LeaderWorkerSet in segments without the leader:
  of: *lws
  spec: {leaderWorkerTemplate: {size: 3, subGroupPolicy: {subGroupSize: 2, subGroupPolicyType: LeaderExcluded}, workerTemplate: *pod}}
  groups: ["2(leader:1 segment-0:1(workers-0:2))"]

PodCliqueSet:
  of: grove.io/v1alpha1 PodCliqueSet
  labels: {kai.scheduler/queue: q}
  spec:
    template:
      priorityClassName: high
      cliques:
        - {name: a, spec: {roleName: a, replicas: 3, minAvailable: 1, podSpec: *podspec}}
        - {name: b, spec: {roleName: b, replicas: 2, podSpec: *podspec}}
      podCliqueScalingGroups: [{name: s, cliqueNames: [b], replicas: 2}]
  groups: ["2(w-0-a:1/3 w-0-s-0-b:2)", "1(w-0-s-1-b:2)"]
  has: {queue: q, priorityClassName: high}
PodGang with constraints:
  of: scheduler.grove.io/v1alpha1 PodGang
  spec:
    topologyConstraint: {packConstraint: {required: zone}}
    topologyConstraintGroupConfigs: [{name: s, podGroupNames: [a], topologyConstraint: {packConstraint: {required: rack}}}]
    podgroups: [{name: a, minReplicas: 1}, {name: b, minReplicas: 2}]
    # In place of its PodCliques.
    template: {metadata: {labels: {grove.io/podgang: w, grove.io/podclique: a}}, spec: *podspec}
  groups: ["2(s:1(a:1)@rack b:2/0)@zone"]

# A required level in a pod template.
in a JobSet:
  of: *jobset
  spec: {replicatedJobs: [{name: a, template: {spec: {parallelism: 2, template: &racked {metadata: {annotations: {kai.scheduler/topology-required-placement: rack}}, spec: *podspec}}}}]}
  groups: ["1(a:1(a-replica-0:2@rack))"]
in a plain Job: {of: *job, spec: {parallelism: 2, template: *racked}, groups: [1/2@rack]}
in a TFJob:
  {of: kubeflow.org/v1 TFJob, spec: {tfReplicaSpecs: {PS: *one, Worker: &inrack {replicas: 3, template: *racked}}}, groups: ["2(ps:1 worker:3@rack)"]}
in an elastic MPIJob:
  of: kubeflow.org/v2beta1 MPIJob
  spec: {runPolicy: {schedulingPolicy: {minAvailable: 3}}, mpiReplicaSpecs: {Launcher: *one, Worker: *inrack}}
  groups: ["2(launcher:1 worker:2/3@rack)"]
in a PaddleJob: {of: kubeflow.org/v1 PaddleJob, spec: {paddleReplicaSpecs: {Master: {template: *racked}, Worker: *three}}, groups: ["2(master:1@rack worker:3)"]}
of PyTorch's master: {of: *pytorch, spec: {pytorchReplicaSpecs: {Master: {template: *racked}, Worker: *three}}, groups: ["2(master:1@rack worker:3)"]}
of a LeaderWorkerSet's workers:
  {of: *lws, spec: {leaderWorkerTemplate: {size: 3, leaderTemplate: *pod, workerTemplate: *racked}}, groups: ["2(leader:1 workers:2@rack)"]}
of its leader:
  {of: *lws, spec: {leaderWorkerTemplate: {size: 3, leaderTemplate: *racked, workerTemplate: *pod}}, groups: ["2(leader:1@rack workers:2)"]}
of both: {of: *lws, spec: {leaderWorkerTemplate: {size: 3, workerTemplate: *racked}}, groups: ["1(replica:2(leader:1 workers:2)@rack)"]}
of workers in segments:
  of: *lws
  spec: {leaderWorkerTemplate: {size: 3, subGroupPolicy: {subGroupSize: 1, subGroupPolicyType: LeaderExcluded}, leaderTemplate: *pod, workerTemplate: *racked}}
  groups: ["2(replica:2(segment-0:1(workers-0:1) segment-1:1(workers-1:1))@rack leader:1)"]
