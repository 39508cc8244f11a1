apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a device needs every taint tolerated, by key and value or all of an effect, and the allocation carries the tolerations
again: true
assignments:
  a-none:
    node: n1
    devices: {gpu: [gpu.example.com/n1/gpu-3]}
    bindRequest:
      spec:
        resourceClaimAllocations:
        - allocation:
            devices:
              results:
              - {request: gpu}
  b-equal:
    node: n1
    devices: {gpu: [gpu.example.com/n1/gpu-0]}
    bindRequest:
      spec:
        resourceClaimAllocations:
        - allocation:
            devices:
              results:
              - {request: gpu, tolerations: [{key: example.com/worn, operator: Equal, value: fan, effect: NoSchedule}]}
  c-timed:
    node: n1
    devices: {gpu: [gpu.example.com/n1/gpu-1]}
    bindRequest:
      spec:
        resourceClaimAllocations:
        - allocation:
            devices:
              results:
              - {request: gpu, tolerations: [{key: example.com/leaving, operator: Exists, effect: NoExecute, tolerationSeconds: 86400}]}
  d-everything:
    node: n1
    devices: {gpu: [gpu.example.com/n1/gpu-2]}
    bindRequest:
      spec:
        resourceClaimAllocations:
        - allocation:
            devices:
              results:
              - {request: gpu, tolerations: [{operator: Exists, effect: NoSchedule}, {operator: Exists, effect: NoExecute}]}
pending:
  e-none: {message: ['claim "e-none" request "gpu" (class gpu.example.com)', taints], condition: ['gpu.example.com: needs 1', taints]}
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
  devices:
  - {name: gpu-0, taints: [{key: example.com/worn, value: fan, effect: NoSchedule}]}
  - {name: gpu-1, taints: [{key: example.com/leaving, effect: NoExecute}]}
  - name: gpu-2
    taints: [{key: example.com/worn, value: fan, effect: NoSchedule}, {key: example.com/leaving, effect: NoExecute}]
  - {name: gpu-3, taints: [{key: example.com/noted, effect: None}]}
  - {name: gpu-4, taints: [{key: example.com/worn, value: board, effect: NoSchedule}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: a-none}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: b-equal}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com, tolerations: [{key: example.com/worn, operator: Equal, value: fan, effect: NoSchedule}]}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: c-timed}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com, tolerations: [{key: example.com/leaving, operator: Exists, effect: NoExecute, tolerationSeconds: 86400}]}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: d-everything}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com, tolerations: [{operator: Exists, effect: NoSchedule}, {operator: Exists, effect: NoExecute}]}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: e-none}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
---
apiVersion: v1
kind: Pod
metadata: {name: a-none}
spec:
  schedulerName: dra-scheduler
  priority: 10
  resourceClaims:
  - {name: gpu, resourceClaimName: a-none}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: b-equal}
spec:
  schedulerName: dra-scheduler
  priority: 9
  resourceClaims:
  - {name: gpu, resourceClaimName: b-equal}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: c-timed}
spec:
  schedulerName: dra-scheduler
  priority: 8
  resourceClaims:
  - {name: gpu, resourceClaimName: c-timed}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: d-everything}
spec:
  schedulerName: dra-scheduler
  priority: 7
  resourceClaims:
  - {name: gpu, resourceClaimName: d-everything}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: e-none}
spec:
  schedulerName: dra-scheduler
  priority: 6
  resourceClaims:
  - {name: gpu, resourceClaimName: e-none}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
