apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a device that one zone reaches leaves its pods the nodes of that zone, and the allocation says so
assignments:
  a:
    node: n1
    devices: {nic: [nic.example.com/zone-a/fabric-0]}
    bindRequest:
      spec:
        resourceClaimAllocations:
        - allocation:
            nodeSelector:
              nodeSelectorTerms:
              - matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]
  b: {node: n2, devices: {nic: [nic.example.com/zone-a/fabric-0]}}
pending:
  c: {message: cannot access the devices allocated to ResourceClaim default/fabric}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: nic.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "nic.example.com"'}}]
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n3, labels: {topology.kubernetes.io/zone: b}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: zone-a-fabric}
spec:
  driver: nic.example.com
  pool: {name: zone-a, generation: 1, resourceSliceCount: 1}
  nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}]}
  devices: [{name: fabric-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: fabric}
spec:
  devices:
    requests:
    - {name: nic, exactly: {deviceClassName: nic.example.com}}
---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: n1}
  resourceClaims:
  - {name: nic, resourceClaimName: fabric}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: nic}]}
---
apiVersion: v1
kind: Pod
metadata: {name: b}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: n2}
  resourceClaims:
  - {name: nic, resourceClaimName: fabric}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: nic}]}
---
apiVersion: v1
kind: Pod
metadata: {name: c}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: n3}
  resourceClaims:
  - {name: nic, resourceClaimName: fabric}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: nic}]}
