# Two full nodes, a gang that waits for both, and two lone pods. The time is 2026-05-04T12:00:00Z.
apiVersion: v1
kind: Node
metadata: {name: gpu-1}
status:
  allocatable: {cpu: "32", memory: 128Gi, pods: "110", nvidia.com/gpu: "4"}
---
apiVersion: v1
kind: Node
metadata: {name: gpu-2}
status:
  allocatable: {cpu: "32", memory: 128Gi, pods: "110", nvidia.com/gpu: "4"}
---
apiVersion: v1
kind: Pod
metadata:
  name: render
  creationTimestamp: "2026-05-04T09:00:00Z"
  annotations: {dra-scheduler.dev/expected-run-time: 4h}
spec:
  schedulerName: dra-scheduler
  nodeName: gpu-1
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: "4"}}}]
status: {phase: Running, startTime: "2026-05-04T09:00:00Z"}
---
apiVersion: v1
kind: Pod
metadata:
  name: tune
  creationTimestamp: "2026-05-04T11:00:00Z"
  annotations: {dra-scheduler.dev/expected-run-time: 4h}
spec:
  schedulerName: dra-scheduler
  nodeName: gpu-2
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: "4"}}}]
status: {phase: Running, startTime: "2026-05-04T11:00:00Z"}
---
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata:
  name: train
  creationTimestamp: "2026-05-04T11:50:00Z"
  annotations: {dra-scheduler.dev/expected-run-time: 6h}
spec: {minMember: 2}
---
apiVersion: v1
kind: Pod
metadata:
  name: train-0
  creationTimestamp: "2026-05-04T11:50:00Z"
  annotations: {pod-group-name: train}
spec:
  schedulerName: dra-scheduler
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: train-1
  creationTimestamp: "2026-05-04T11:50:00Z"
  annotations: {pod-group-name: train}
spec:
  schedulerName: dra-scheduler
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: "4"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: sweep
  creationTimestamp: "2026-05-04T11:52:00Z"
  annotations: {dra-scheduler.dev/expected-run-time: 8h}
spec:
  schedulerName: dra-scheduler
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: "1"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: test
  creationTimestamp: "2026-05-04T11:55:00Z"
  annotations: {dra-scheduler.dev/expected-run-time: 30m}
spec:
  schedulerName: dra-scheduler
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: "1"}}}]
