apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: init containers run before the others and use their devices, so this pod needs 3 devices and not 5
assignments:
  trainer:
    node: three
    extended: 3
pending:
  on-two: {message: [extended resource example.com/gpu of container, need 3 matching free devices together (at most 2 free)]}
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
metadata: {name: two}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: three}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: two-gpus}
spec:
  driver: gpu.example.com
  pool: {name: two, generation: 1, resourceSliceCount: 1}
  nodeName: two
  devices: [{name: gpu-0}, {name: gpu-1}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: three-gpus}
spec:
  driver: gpu.example.com
  pool: {name: three, generation: 1, resourceSliceCount: 1}
  nodeName: three
  devices: [{name: gpu-0}, {name: gpu-1}, {name: gpu-2}]
---
apiVersion: v1
kind: Pod
metadata: {name: trainer}
spec:
  schedulerName: dra-scheduler
  initContainers:
  - {name: fetch, image: example.com/app, resources: {limits: {example.com/gpu: "1"}}}
  - {name: agent, image: example.com/app, restartPolicy: Always, resources: {limits: {example.com/gpu: "1"}}}
  - {name: warm, image: example.com/app, resources: {limits: {example.com/gpu: "2"}}}
  containers:
  - {name: main, image: example.com/app, resources: {limits: {example.com/gpu: "1"}}}
---
apiVersion: v1
kind: Pod
metadata: {name: on-two}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: two}
  initContainers:
  - {name: fetch, image: example.com/app, resources: {limits: {example.com/gpu: "1"}}}
  - {name: agent, image: example.com/app, restartPolicy: Always, resources: {limits: {example.com/gpu: "1"}}}
  - {name: warm, image: example.com/app, resources: {limits: {example.com/gpu: "2"}}}
  containers:
  - {name: main, image: example.com/app, resources: {limits: {example.com/gpu: "1"}}}
