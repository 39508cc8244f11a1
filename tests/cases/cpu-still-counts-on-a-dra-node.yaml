apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: free devices do not help where cpu is short
assignments:
  first: {node: n1, extended: 1}
pending:
  second: {message: "Insufficient cpu, needs 10", reasons: {InsufficientResource: 1}}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]
  extendedResourceName: example.com/gpu
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1-gpus}
spec:
  driver: gpu.example.com
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  nodeName: n1
  devices: [{name: gpu-0}, {name: gpu-1}, {name: gpu-2}, {name: gpu-3}]
---
apiVersion: v1
kind: Pod
metadata: {name: first}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {cpu: "10", example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: second}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {cpu: "10", example.com/gpu: "1"}}
