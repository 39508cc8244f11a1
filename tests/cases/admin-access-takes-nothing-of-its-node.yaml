apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: admin access to a device that is part of a node's cpu takes none of it, and any number of pods can have it
featureGates: {DRANodeAllocatableResources: true}
assignments:
  worker: {node: n1, devices: {cores: [cpu.example.com/n1/ccx-0]}}
  watcher: {node: n1, devices: {cores: [cpu.example.com/n1/ccx-0]}}
  other-watcher: {node: n1, devices: {cores: [cpu.example.com/n1/ccx-0]}}
---
apiVersion: v1
kind: Namespace
metadata: {name: default, labels: {resource.kubernetes.io/admin-access: "true"}}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: cpu.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "cpu.example.com"'}}]
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "8", memory: 64Gi, pods: "110"}, declaredFeatures: [DRAExtraNodeAllocatableResources, DRANodeAllocatableResources]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1}
spec:
  driver: cpu.example.com
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  nodeName: n1
  devices:
  - name: ccx-0
    nodeAllocatableResources:
      cpu: {mapping: {deviceMultiplier: "8"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: cores}
spec:
  devices:
    requests:
    - {name: cores, exactly: {deviceClassName: cpu.example.com}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: watched}
spec:
  devices:
    requests:
    - {name: cores, exactly: {deviceClassName: cpu.example.com, adminAccess: true}}
---
apiVersion: v1
kind: Pod
metadata: {name: worker}
spec:
  schedulerName: dra-scheduler
  priority: 10
  resourceClaims:
  - {name: cores, resourceClaimName: cores}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: cores}]}
---
apiVersion: v1
kind: Pod
metadata: {name: watcher}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: cores, resourceClaimName: watched}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: cores}]}
---
apiVersion: v1
kind: Pod
metadata: {name: other-watcher}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: cores, resourceClaimName: watched}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: cores}]}
