apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a class that claims the implicit name of another class does not get it
offline: the API server refuses such a class
assignments:
  trainer: {node: n1, extended: [nic.example.com/n1/nic-0]}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: other}
spec:
  selectors: [{cel: {expression: 'device.driver == "nic.example.com"'}}]
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: thief, uid: stored-anyway}
spec:
  selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]
  extendedResourceName: deviceclass.resource.kubernetes.io/other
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
  devices: [{name: gpu-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1-nics}
spec:
  driver: nic.example.com
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  nodeName: n1
  devices: [{name: nic-0}]
---
apiVersion: v1
kind: Pod
metadata: {name: trainer}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {deviceclass.resource.kubernetes.io/other: "1"}}
