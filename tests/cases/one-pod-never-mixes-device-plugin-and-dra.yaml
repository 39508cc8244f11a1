apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a pod that wants more than either mechanism has alone fits nowhere, on one node or two
pending:
  six: {message: ["0/2 nodes fit", "Insufficient example.com/gpu, needs 6 (4 free at most)", needs 6 matching free devices (at most 4 free)]}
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
metadata: {name: dra}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: plugin}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110", example.com/gpu: "4"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: dra-gpus}
spec:
  driver: gpu.example.com
  pool: {name: dra, generation: 1, resourceSliceCount: 1}
  nodeName: dra
  devices: [{name: gpu-0}, {name: gpu-1}, {name: gpu-2}, {name: gpu-3}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: plugin-gpus}
spec:
  driver: gpu.example.com
  pool: {name: plugin, generation: 1, resourceSliceCount: 1}
  nodeName: plugin
  devices: [{name: gpu-0}, {name: gpu-1}, {name: gpu-2}, {name: gpu-3}]
---
apiVersion: v1
kind: Pod
metadata: {name: six}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "6"}}
