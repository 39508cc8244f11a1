apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: devices that have to be made ready are given out when those that need nothing are used up
offline: no driver is there to make the device ready
assignments:
  first: {node: n1, devices: {gpu: [gpu.example.com/ready/gpu-0]}}
  second: {node: n1, devices: {gpu: [gpu.example.com/fabric/gpu-0]}}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: fabric}
spec:
  driver: gpu.example.com
  pool: {name: fabric, generation: 1, resourceSliceCount: 1}
  allNodes: true
  devices:
  - {name: gpu-0, bindsToNode: true, bindingConditions: [example.com/attached], bindingFailureConditions: [example.com/failed]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: ready}
spec:
  driver: gpu.example.com
  pool: {name: ready, generation: 1, resourceSliceCount: 1}
  nodeName: n1
  devices:
  - {name: gpu-0}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: one-gpu}
spec:
  spec:
    devices:
      requests:
      - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
---
apiVersion: v1
kind: Pod
metadata: {name: first}
spec:
  schedulerName: dra-scheduler
  priority: 10
  resourceClaims:
  - {name: gpu, resourceClaimTemplateName: one-gpu}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: second}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: gpu, resourceClaimTemplateName: one-gpu}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
