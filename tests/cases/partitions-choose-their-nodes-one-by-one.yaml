apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: the partitions of a machine that several nodes reach have nodes of their own and counters in common
again: true
assignments:
  near:
    node: n1
    devices: {gpu: [gpu.example.com/rack/for-n1]}
  zonal:
    node: n2
    devices: {gpu: [gpu.example.com/rack/for-zone]}
pending:
  late: {message: ['claim "late" request "gpu" (class gpu.example.com)']}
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
metadata: {name: n2, labels: {zone: a}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n3}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: rack-counters}
spec:
  driver: gpu.example.com
  pool: {name: rack, generation: 1, resourceSliceCount: 2}
  allNodes: true
  sharedCounters:
  - {name: links, counters: {links: {value: "4"}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: rack-links}
spec:
  driver: gpu.example.com
  pool: {name: rack, generation: 1, resourceSliceCount: 2}
  perDeviceNodeSelection: true
  devices:
  - name: for-n1
    nodeName: n1
    consumesCounters: [{counterSet: links, counters: {links: {value: "2"}}}]
  - name: for-zone
    nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [a]}]}]}
    consumesCounters: [{counterSet: links, counters: {links: {value: "2"}}}]
  - name: for-all
    allNodes: true
    consumesCounters: [{counterSet: links, counters: {links: {value: "1"}}}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: near}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: zonal}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: late}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
---
apiVersion: v1
kind: Pod
metadata: {name: near}
spec:
  schedulerName: dra-scheduler
  priority: 10
  nodeSelector: {kubernetes.io/hostname: n1}
  resourceClaims:
  - {name: gpu, resourceClaimName: near}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: zonal}
spec:
  schedulerName: dra-scheduler
  priority: 9
  nodeSelector: {kubernetes.io/hostname: n2}
  resourceClaims:
  - {name: gpu, resourceClaimName: zonal}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: late}
spec:
  schedulerName: dra-scheduler
  priority: 8
  nodeSelector: {kubernetes.io/hostname: n3}
  resourceClaims:
  - {name: gpu, resourceClaimName: late}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
