apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a pod whose device is being made ready is not decided again, and nobody else gets the device
offline: no driver is there to make the device ready
pending:
  second: {message: 'claim "gpu" request "gpu" (class gpu.example.com): needs 1 matching free device (at most 0 free)'}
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
  - {name: gpu-0, bindingConditions: [example.com/attached], bindingFailureConditions: [example.com/failed]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: first}
spec:
  devices:
    requests:
    - {name: gpu, exactly: {deviceClassName: gpu.example.com}}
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
metadata: {name: first, uid: 10000000-0000-4000-8000-000000000001}
spec:
  schedulerName: dra-scheduler
  resourceClaims:
  - {name: gpu, resourceClaimName: first}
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
---
apiVersion: scheduling.run.ai/v1alpha2
kind: BindRequest
metadata: {name: first, generation: 1}
spec:
  podName: first
  podUID: 10000000-0000-4000-8000-000000000001
  selectedNode: n1
  resourceClaimAllocations:
  - name: gpu
    allocation:
      devices:
        results:
        - request: gpu
          driver: gpu.example.com
          pool: n1
          device: gpu-0
          bindingConditions: [example.com/attached]
      nodeSelector: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}
status: {phase: Pending, reason: waiting for its device, observedGeneration: 1}
