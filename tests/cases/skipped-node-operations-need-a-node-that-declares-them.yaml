apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a device without node operations is used only on nodes that declare the feature, also once it is allocated
featureGates: {DRAOptionalNodeOperations: true}
assignments:
  a:
    node: n2
    devices: {link: 1}
    bindRequest: {spec: {resourceClaimAllocations: [{allocation: {devices: {results: [{skipNodeOperations: ["*"]}]}}}]}}
pending:
  b: {message: DRAOptionalNodeOperations not in declaredFeatures}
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
status: {allocatable: {cpu: "8", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2}
status: {allocatable: {cpu: "8", memory: 64Gi, pods: "110"}, declaredFeatures: [DRAOptionalNodeOperations]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: fabric}
spec:
  driver: gpu.example.com
  pool: {name: fabric, generation: 1, resourceSliceCount: 1}
  allNodes: true
  skipNodeOperations: ["*"]
  devices: [{name: link-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: link}
spec: {devices: {requests: [{name: link, exactly: {deviceClassName: gpu.example.com}}]}}
---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  schedulerName: dra-scheduler
  resourceClaims: [{name: link, resourceClaimName: link}]
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "5"}}
---
apiVersion: v1
kind: Pod
metadata: {name: b}
spec:
  schedulerName: dra-scheduler
  resourceClaims: [{name: link, resourceClaimName: link}]
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "5"}}
