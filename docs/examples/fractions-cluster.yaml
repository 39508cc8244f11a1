# The cluster of the example in use/fractions.md: one node with two GPUs that can be shared by memory.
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
  selectors:
    - cel: {expression: device.driver == "gpu.nvidia.com"}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1}
spec:
  driver: gpu.nvidia.com
  nodeName: n1
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  devices:
    - name: gpu-0
      allowMultipleAllocations: true
      capacity: &capacity
        memory:
          value: 80Gi
          requestPolicy: {default: 80Gi, validRange: {min: 1Mi, max: 80Gi, step: 1Mi}}
    - {name: gpu-1, allowMultipleAllocations: true, capacity: *capacity}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: research}
spec:
  resources:
    gpu: {quota: 1}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: notebook}
spec:
  replicas: 3
  selector:
    matchLabels: {app: notebook}
  template:
    metadata:
      labels: {app: notebook, kai.scheduler/queue: research}
      annotations: {gpu-fraction: "0.25"}
    spec:
      schedulerName: dra-scheduler
      containers:
        - {name: main, image: notebook}
