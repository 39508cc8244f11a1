apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a template claim that nobody has made yet means wait, never that no device is needed
pending:
  trainer:
    message: claim gpu is not yet made from ResourceClaimTemplate default/one-gpu
    condition: ["ResourceClaimTemplate one-gpu does not exist: create it"]
    reasons: {ClaimNotCreated: 0}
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
  devices: [{name: gpu-0}, {name: gpu-1}, {name: gpu-2}, {name: gpu-3}, {name: gpu-4}, {name: gpu-5}, {name: gpu-6}, {name: gpu-7}]
---
apiVersion: v1
kind: Pod
metadata: {name: trainer}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: gpu, resourceClaimTemplateName: one-gpu}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
