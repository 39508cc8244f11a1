# The cluster of use/models.md: vision has all four H100s, and four L4s are idle.
apiVersion: v1
kind: Node
metadata:
  name: big
  labels: {nvidia.com/gpu.product: NVIDIA-H100-80GB-HBM3}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "4"}
---
apiVersion: v1
kind: Node
metadata:
  name: small
  labels: {nvidia.com/gpu.product: NVIDIA-L4}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "4"}
---
apiVersion: v1
kind: Pod
metadata:
  name: detect-0
  labels: {kai.scheduler/queue: vision}
spec:
  schedulerName: dra-scheduler
  nodeName: big
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
status: {phase: Running, startTime: "2026-05-04T10:00:00Z"}
---
apiVersion: v1
kind: Pod
metadata:
  name: detect-1
  labels: {kai.scheduler/queue: vision}
spec:
  schedulerName: dra-scheduler
  nodeName: big
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
status: {phase: Running, startTime: "2026-05-04T10:01:00Z"}
