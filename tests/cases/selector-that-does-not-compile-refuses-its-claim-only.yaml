apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a selector that is no CEL makes its claim invalid, by name, and harms no other claim
offline: the API server refuses such a claim
assignments:
  sound: {node: n1, devices: {gpu: 1}}
pending:
  broken:
    message: ['claim "broken" request "gpu"', selector 1 of the request does not compile]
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
metadata: {name: n1-gpus}
spec:
  driver: gpu.example.com
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  nodeName: n1
  devices: [{name: gpu-0}, {name: gpu-1}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: sound}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: broken, uid: stored-anyway}
spec:
  devices:
    requests:
    - name: gpu
      exactly:
        deviceClassName: gpu.example.com
        selectors: [{cel: {expression: 'device.driver = "gpu.example.com"'}}]
---
apiVersion: v1
kind: Pod
metadata: {name: broken}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: gpu, resourceClaimName: broken}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: sound}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: gpu, resourceClaimName: sound}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
