apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: an allocation decided for one pod binds the next pod of the same claim in the same cycle, its node selector included
assignments:
  a: {node: n1, devices: {gpu: [gpu.example.com/n1/gpu-0]}}
  b: {node: n1, devices: {gpu: [gpu.example.com/n1/gpu-0]}}
pending:
  c:
    message: [cannot access the devices allocated to ResourceClaim default/shared, nodeSelector]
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
metadata: {name: n2-gpus}
spec:
  driver: gpu.example.com
  pool: {name: n2, generation: 1, resourceSliceCount: 1}
  nodeName: n2
  devices: [{name: gpu-0}]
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
kind: ResourceClaim
metadata: {name: shared}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: n1}
  resourceClaims:
  - {name: gpu, resourceClaimName: shared}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: b}
spec:
  schedulerName: dra-scheduler
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n2]}]}
  resourceClaims:
  - {name: gpu, resourceClaimName: shared}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: c}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: n3}
  resourceClaims:
  - {name: gpu, resourceClaimName: shared}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
