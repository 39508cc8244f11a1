# The cluster of use/kueue.md: two nodes with six GPUs each, and a Job of three pods with four GPUs each that Kueue has admitted.
apiVersion: v1
kind: Node
metadata: {name: n1}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "6"}
---
apiVersion: v1
kind: Node
metadata: {name: n2}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "6"}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: train
  uid: train
  labels: {kueue.x-k8s.io/queue-name: team-a}
spec:
  parallelism: 3
  completions: 3
  template:
    metadata:  # Kueue adds these when it admits the Job.
      labels: {kueue.x-k8s.io/podset: main}
      annotations: {kueue.x-k8s.io/workload: job-train}
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 4}}}]
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: Workload
metadata:
  name: job-train
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: train, uid: train, controller: true}]
spec:
  podSets: [{name: main, count: 3}]
status:
  admission:
    podSetAssignments: [{name: main, count: 3}]
  conditions: [{type: Admitted, status: "True", lastTransitionTime: "2026-05-04T10:00:00Z"}]
