apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: every class answers to deviceclass.resource.kubernetes.io/<its name>
assignments:
  trainer:
    node: n1
    extended: [gpu.example.com/n1/gpu-0]
    bindRequest:
      spec:
        extendedResourceClaimAllocation:
          containerMappings:
          - {containerName: main, resourceName: deviceclass.resource.kubernetes.io/small, requestName: container-0-request-0}
pending:
  lost: {message: "Insufficient deviceclass.resource.kubernetes.io/absent: no node resource and no DeviceClass serves it"}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: small}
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
  devices: [{name: gpu-0}]
---
apiVersion: v1
kind: Pod
metadata: {name: trainer}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {deviceclass.resource.kubernetes.io/small: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: lost}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {deviceclass.resource.kubernetes.io/absent: "1"}}
