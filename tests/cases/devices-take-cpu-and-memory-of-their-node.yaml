apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: what devices take of a node's cpu and memory counts in its room, for pods that run and for new ones
featureGates: {DRANodeAllocatableResources: true}
assignments:
  first:
    node: n1
    devices: {cores: [cpu.example.com/n1/ccx-0]}
    bindRequest:
      spec:
        nodeAllocatableResourceClaimStatuses:
        - resourceClaimName: first-cores
          containers: [main]
          mapping: [{name: cpu, quantity: "8"}]
          overhead: [{name: memory, perPod: 1Gi, perContainer: 512Mi}]
pending:
  second: {message: ['Insufficient cpu, needs 9', '5 free at most'], reasons: {InsufficientResource: 1}}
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
status: {allocatable: {cpu: "18", memory: 64Gi, pods: "110"}, declaredFeatures: [DRAExtraNodeAllocatableResources, DRANodeAllocatableResources]}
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
    nodeAllocatableResources: &resources
      cpu: {mapping: {deviceMultiplier: "8"}}
      memory: {overhead: {perPod: 1Gi, perContainer: 512Mi}}
  - name: ccx-1
    nodeAllocatableResources: *resources
---
apiVersion: v1
kind: Pod
metadata: {name: running}
spec:
  schedulerName: default-scheduler
  nodeName: n1
  resourceClaims:
  - {name: cores, resourceClaimName: elsewhere}
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "1"}, claims: [{name: cores}]}
status:
  phase: Running
  nodeAllocatableResourceClaimStatuses:
  - {resourceClaimName: elsewhere, containers: [main], mapping: [{name: cpu, quantity: "3"}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: first-cores}
spec:
  devices:
    requests:
    - {name: cores, exactly: {deviceClassName: cpu.example.com}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: second-cores}
spec:
  devices:
    requests:
    - {name: cores, exactly: {deviceClassName: cpu.example.com}}
---
apiVersion: v1
kind: Pod
metadata: {name: first}
spec:
  schedulerName: dra-scheduler
  priority: 10
  resourceClaims:
  - {name: cores, resourceClaimName: first-cores}
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "1"}, claims: [{name: cores}]}
---
apiVersion: v1
kind: Pod
metadata: {name: second}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: cores, resourceClaimName: second-cores}
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "1"}, claims: [{name: cores}]}
