# The example of use/preemption.md: a Job that was evicted at 09:30, and what the scheduler recorded of that.
apiVersion: batch/v1
kind: Job
metadata: {name: train, uid: train, creationTimestamp: "2026-05-04T08:00:00Z"}
spec:
  template:
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
---
apiVersion: v1
kind: Node
metadata: {name: gpu-1}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "4"}
---
apiVersion: v1
kind: Pod
metadata:
  name: train-1
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: train, uid: train, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: gpu-1
  restartPolicy: Never
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
status: {phase: Running, startTime: "2026-05-04T11:00:00Z"}
---
apiVersion: dra-scheduler.dev/v1alpha1
kind: EvictionRecord
metadata:
  name: job-train-2d212603
  creationTimestamp: "2026-05-04T09:30:00Z"
spec:
  job: {apiVersion: batch/v1, kind: Job, name: train, uid: train}
status:
  history:
    - time: "2026-05-04T09:30:00Z"
      until: "2026-05-04T09:30:00Z"
      reason: Reclaim
      message: Its queue had borrowed, and another queue took back its share.
      madeRoomFor: Job 6f1c0b52-7d3e-4a8f-9c21-5b0e8d4a7f13 of queue speech
      preemptor: 0d9a4c17-2be5-4f60-8a3d-c47e1f92b6a8
      pods: [{name: train-0, uid: train-0, node: gpu-1, owner: Job train}]
      resumedAt: "2026-05-04T11:00:00Z"
