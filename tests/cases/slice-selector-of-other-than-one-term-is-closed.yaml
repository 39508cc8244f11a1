apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: slices whose node selector has no term or two are used by nobody, and a healthy slice of the same node is
offline: the API server refuses such slices
assignments:
  first: {node: n1, devices: {gpu: [gpu.example.com/healthy/gpu-0]}}
pending:
  second: {message: 'claim "gpu" request "gpu" (class gpu.example.com): needs 1 matching free device (at most 0 free; devices of ResourceSlice two are ignored: a nodeSelector must have exactly one term)', reasons: {NotEnoughDevices: 1}}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {zone: a}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: healthy}
spec:
  driver: gpu.example.com
  pool: {name: healthy, generation: 1, resourceSliceCount: 1}
  nodeName: n1
  devices: [{name: gpu-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: none, uid: stored-none}
spec:
  driver: gpu.example.com
  pool: {name: none, generation: 1, resourceSliceCount: 1}
  nodeSelector: {nodeSelectorTerms: []}
  devices: [{name: gpu-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: two, uid: stored-two}
spec:
  driver: gpu.example.com
  pool: {name: two, generation: 1, resourceSliceCount: 1}
  nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [a]}]}, {matchExpressions: [{key: zone, operator: Exists}]}]}
  devices: [{name: gpu-0}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: one-gpu}
spec:
  spec:
    devices:
      requests:
      - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
---
apiVersion: v1
kind: Pod
metadata: {name: first}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: gpu, resourceClaimTemplateName: one-gpu}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: second}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: gpu, resourceClaimTemplateName: one-gpu}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
