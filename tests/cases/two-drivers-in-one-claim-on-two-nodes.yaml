apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a claim over two drivers needs both on one node, and a node that has only one of them does not fit
assignments:
  trainer: {node: n3, devices: {both: [gpu.example.com/n3/gpu-0, nic.example.com/n3/nic-0]}}
pending:
  second:
    message: ["0/3 nodes fit", 'request "gpu" (class gpu.example.com)', 'request "nic" (class nic.example.com)']
    condition: ["0/3 nodes fit", no device matches, 'needs 1 matching free device (at most 0 free)']
    reasons: {NoMatchingDevice: 2, NotEnoughDevices: 1}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: nic.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "nic.example.com"'}}]
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n3}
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
metadata: {name: n2-nics}
spec:
  driver: nic.example.com
  pool: {name: n2, generation: 1, resourceSliceCount: 1}
  nodeName: n2
  devices: [{name: nic-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n3-gpus}
spec:
  driver: gpu.example.com
  pool: {name: n3, generation: 1, resourceSliceCount: 1}
  nodeName: n3
  devices: [{name: gpu-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n3-nics}
spec:
  driver: nic.example.com
  pool: {name: n3, generation: 1, resourceSliceCount: 1}
  nodeName: n3
  devices: [{name: nic-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: both}
spec:
  spec:
    devices:
      requests:
      - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
      - {name: nic, exactly: {deviceClassName: nic.example.com}}
---
apiVersion: v1
kind: Pod
metadata: {name: trainer}
spec:
  schedulerName: dra-scheduler
  priority: 1
  resourceClaims:
  - {name: both, resourceClaimTemplateName: both}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: both}]}
---
apiVersion: v1
kind: Pod
metadata: {name: second}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: both, resourceClaimTemplateName: both}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: both}]}
