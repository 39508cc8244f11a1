apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a class that claims cpu is passed over, and cpu stays what the node says
offline: the API server refuses such a class
assignments:
  small: {node: n1}
pending:
  large: {message: Insufficient cpu}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.example.com, uid: stored-anyway}
spec:
  selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]
  extendedResourceName: cpu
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
  devices: [{name: gpu-0}, {name: gpu-1}, {name: gpu-2}, {name: gpu-3}, {name: gpu-4}, {name: gpu-5}, {name: gpu-6}, {name: gpu-7}]
---
apiVersion: v1
kind: Pod
metadata: {name: small}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: large}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "20"}}
