# The cluster of use/first-job.md: a teammate's pod has all four GPUs from 12:00 to 14:00.
apiVersion: v1
kind: Node
metadata: {name: gpu-1}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "4"}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: speech}
spec:
  resources:
    gpu: {quota: 4}
---
apiVersion: v1
kind: Pod
metadata:
  name: pretrain
  creationTimestamp: "2026-05-04T12:00:00Z"
  labels: {kai.scheduler/queue: speech}
  annotations: {dra-scheduler.dev/expected-run-time: 2h}
spec:
  schedulerName: dra-scheduler
  nodeName: gpu-1
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 4}}}]
status: {phase: Running, startTime: "2026-05-04T12:00:00Z"}
