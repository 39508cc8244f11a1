apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a claim that has a device already pins its pods to where the device is, even if nothing else is free there
offline: a claim without consumers loses its allocation to the claim controller
assignments:
  second: {node: n2, devices: {gpu: [gpu.example.com/n2/gpu-0]}}
pending:
  elsewhere:
    message: cannot access the devices allocated to ResourceClaim default/held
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
apiVersion: v1
kind: Node
metadata: {name: n2}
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
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n2-gpus}
spec:
  driver: gpu.example.com
  pool: {name: n2, generation: 1, resourceSliceCount: 1}
  nodeName: n2
  devices: [{name: gpu-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: held}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
status:
  allocation:
    devices: {results: [{request: gpu, driver: gpu.example.com, pool: n2, device: gpu-0}]}
    nodeSelector: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n2]}]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: second}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: gpu, resourceClaimName: held}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: elsewhere}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: n1}
  resourceClaims:
  - {name: gpu, resourceClaimName: held}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
