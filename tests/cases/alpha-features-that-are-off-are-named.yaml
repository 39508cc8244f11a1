apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: claims and devices that need an alpha feature that is off are refused by its name
offline: alpha features, which test servers have off
pending:
  cores: {message: '1 matching device left out, feature DRANodeAllocatableResources is off'}
  derived: {message: 'derivedAttributes needs feature DRADerivedAttributes, which is off'}
  part: {message: 'pool part.example.com/n1: it has compatibility groups, and feature DRADeviceCompatibilityGroups is off'}
  lists: {message: 'lists of values are ignored on 1 matching free device: feature DRAListTypeAttributes is off'}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: cpu.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "cpu.example.com"'}}]
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: part.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "part.example.com"'}}]
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "18", memory: 64Gi, pods: "110"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1-cpus}
spec:
  driver: cpu.example.com
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  nodeName: n1
  devices:
  - {name: ccx-0, nodeAllocatableResources: {cpu: {mapping: {deviceMultiplier: "8"}}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1-counters}
spec:
  driver: part.example.com
  pool: {name: n1, generation: 1, resourceSliceCount: 2}
  nodeName: n1
  sharedCounters:
  - {name: gpu-0, counters: {memory: {value: 80Gi}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1-parts}
spec:
  driver: part.example.com
  pool: {name: n1, generation: 1, resourceSliceCount: 2}
  nodeName: n1
  devices:
  - {name: mig-0, consumesCounters: [{counterSet: gpu-0, counters: {memory: {value: 20Gi}}, compatibilityGroups: [mig]}]}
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
metadata: {name: part}
spec:
  devices:
    requests:
    - {name: part, exactly: {deviceClassName: part.example.com}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: derived}
spec:
  devices:
    requests:
    - name: cores
      exactly:
        deviceClassName: cpu.example.com
        derivedAttributes: [{name: derived/driver, expression: device.driver}]
    constraints:
    - {matchAttribute: derived/driver}
---
apiVersion: v1
kind: Pod
metadata: {name: cores}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: devices, resourceClaimName: cores}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: devices}]}
---
apiVersion: v1
kind: Pod
metadata: {name: part}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: devices, resourceClaimName: part}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: devices}]}
---
apiVersion: v1
kind: Pod
metadata: {name: derived}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: devices, resourceClaimName: derived}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: devices}]}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: nic.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "nic.example.com"'}}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1-nics}
spec:
  driver: nic.example.com
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  nodeName: n1
  devices:
  - {name: nic-0, attributes: {roots: {strings: [a, b]}}}
  - {name: nic-1, attributes: {roots: {string: b}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: nics}
spec:
  devices:
    requests:
    - {name: nic, exactly: {deviceClassName: nic.example.com, count: 2}}
    constraints: [{matchAttribute: nic.example.com/roots}]
---
apiVersion: v1
kind: Pod
metadata: {name: lists}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: nics, resourceClaimName: nics}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: nics}]}
