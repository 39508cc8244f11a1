# The cluster of the examples in use/queues.md: one node with eight GPUs, and two teams that each ask for all of them.
apiVersion: v1
kind: Node
metadata: {name: n1}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110"}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.nvidia.com}
spec:
  extendedResourceName: nvidia.com/gpu
  selectors:
    - cel: {expression: device.driver == "gpu.nvidia.com"}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1-gpus}
spec:
  driver: gpu.nvidia.com
  nodeName: n1
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  devices: [{name: g0}, {name: g1}, {name: g2}, {name: g3}, {name: g4}, {name: g5}, {name: g6}, {name: g7}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: speech}
spec:
  parallelism: 8
  template:
    metadata:
      labels: {kai.scheduler/queue: speech}
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers:
        - {name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 1}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: vision}
spec:
  parallelism: 8
  template:
    metadata:
      labels: {kai.scheduler/queue: vision}
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers:
        - {name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 1}}}
