apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: where a device plugin and a DRA pool serve one name, the plugin does, and nothing overflows to DRA
assignments:
  first: {node: n1}
pending:
  second: {message: Insufficient example.com/gpu}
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
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110", example.com/gpu: "1"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1-gpus}
spec:
  driver: gpu.example.com
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  nodeName: n1
  devices: [{name: gpu-0}]
---
apiVersion: v1
kind: Pod
metadata: {name: first}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: second}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
