# The cluster of use/idle-gpus.md at 2026-05-04T12:00:00Z: a notebook has had both GPUs idle for three hours, and a Job waits.
apiVersion: v1
kind: Node
metadata: {name: n1}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "2"}
---
apiVersion: v1
kind: Pod
metadata:
  name: notebook
  creationTimestamp: "2026-05-04T06:00:00Z"
  labels: {kai.scheduler/queue: research}
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  containers: [{name: main, image: jupyter, resources: {limits: {nvidia.com/gpu: 2}}}]
status:
  phase: Running
  startTime: "2026-05-04T06:00:00Z"
  conditions:
    - {type: dra-scheduler.dev/GPUIdle, status: "True", lastTransitionTime: "2026-05-04T09:00:00Z", lastProbeTime: "2026-05-04T11:58:00Z"}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: train
  creationTimestamp: "2026-05-04T11:55:00Z"
  labels: {kai.scheduler/queue: research}
spec:
  template:
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
