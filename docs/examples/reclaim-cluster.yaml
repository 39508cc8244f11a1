# The cluster of "Give each team a quota" in use/queues.md: a Job of vision uses all eight GPUs.
apiVersion: v1
kind: Node
metadata: {name: n1}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "8"}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: detect
  uid: detect
  labels: {kai.scheduler/queue: vision}
spec:
  parallelism: 4
  template:
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: detect-0
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: detect, uid: detect, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  restartPolicy: Never
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
status: {phase: Running, startTime: "2026-05-04T10:00:00Z"}
---
apiVersion: v1
kind: Pod
metadata:
  name: detect-1
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: detect, uid: detect, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  restartPolicy: Never
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
status: {phase: Running, startTime: "2026-05-04T11:00:00Z"}
---
apiVersion: v1
kind: Pod
metadata:
  name: detect-2
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: detect, uid: detect, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  restartPolicy: Never
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
status: {phase: Running, startTime: "2026-05-04T12:00:00Z"}
---
apiVersion: v1
kind: Pod
metadata:
  name: detect-3
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: detect, uid: detect, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  restartPolicy: Never
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
status: {phase: Running, startTime: "2026-05-04T13:00:00Z"}
