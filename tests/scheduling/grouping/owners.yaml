# A pod and its owners, from the bottom up. Each is a kind with labels; all are called x and have the UID u.
# `job` is name, queue and priority of the pod's job, and the reason if it waits. The cluster has a Queue and KAI's classes.
bare pod: {chain: {Pod: {}}, job: x default-queue 50}
bare pod of a project: {chain: {Pod: {project: p}}, job: x p 50}
the queue wins over the project: {chain: {Pod: {kai.scheduler/queue: q}, Job: {project: p}}, job: pg-x-u q 50}
a label names the class: {chain: {Pod: {priorityClassName: build}}, job: x default-queue 100}
but no class of the system: {chain: {Pod: {priorityClassName: system-node-critical}}, job: x default-queue 50}
a pod's own priority stays: {chain: {Pod: {}, ReplicaSet: {}, Deployment: {}}, spec: {priority: 7}, job: x default-queue 7}
each pod of a Deployment is a job: {chain: {Pod: {}, ReplicaSet: {}, Deployment: &q {kai.scheduler/queue: q}}, job: x q 125}
KServe: {chain: {Pod: *q, ReplicaSet: {}, Deployment: {}, InferenceService: {}}, job: x q 125}
Notebook: {chain: {Pod: *q, StatefulSet: {}, Notebook: {}}, job: pg-x-u q 100}
ReplicaSet: {chain: {Pod: {}, ReplicaSet: *q}, job: pg-x-u q 50}
the top owner sets the queue, the lowest the class:
  chain: {Pod: {kai.scheduler/queue: a}, Job: {kai.scheduler/queue: b, priorityClassName: build}, CronJob: {<<: *q, priorityClassName: inference}}
  job: pg-x-u q 100
unknown owner: {chain: {Pod: *q, Thing: {}}, job: pg-x-u q 50}
Spark: {chain: {Pod: {<<: *q, spark-app-selector: spark-1}}, job: spark-1 q 50}
a step of a Workflow: {chain: {Pod: *q, Workflow: {}}, job: x q 50}
the submitter of a RayJob: {chain: {Pod: {}, Job: {}, RayJob: {}}, job: x default-queue 50}
JobSet: {chain: {Pod: {}, Job: {}, JobSet: {}}, job: &waits x default-queue 50 PodGroupNotCreated}
the launcher of an MPIJob: {chain: {Pod: {}, Job: {}, MPIJob: {}}, job: *waits}
a group of Kubernetes that is missing: {chain: {Pod: {}}, spec: {schedulingGroup: {podGroupName: g}}, job: *waits}
a step keeps its own class in the queue of its Workflow: {chain: {Pod: {priorityClassName: build}, Workflow: *q}, job: x q 100}
the class of a Workflow: {chain: {Pod: {}, Workflow: {priorityClassName: build}}, job: x default-queue 100}
the queue of a RayJob holds for its submitter: {chain: {Pod: {}, Job: {}, RayJob: *q}, job: pg-x-u q 50}
Knative: {chain: {Pod: {}, Deployment: {serving.knative.dev/service: x}, Revision: {}, Service: *q}, job: x q 125}
kinds that are named in the settings: {chain: {Pod: {}, Step: {priorityClassName: build}, Flow: *q}, job: pg-x-u q 100}
