apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: of two requests that prefer the same device the earlier gets it, and the next pod takes its second choices
again: true
assignments:
  first:
    node: n1
    devices: {gpu: [gpu.example.com/n1/gpu-0, gpu.example.com/n1/gpu-2]}
    bindRequest:
      spec:
        resourceClaimAllocations:
        - allocation:
            devices:
              results:
              - {request: left/big, device: gpu-2}
              - {request: right/small, device: gpu-0}
  second:
    node: n1
    devices: {gpu: [gpu.example.com/n1/gpu-1, gpu.example.com/n1/gpu-3]}
    bindRequest:
      spec:
        resourceClaimAllocations:
        - allocation:
            devices:
              results:
              - {request: left/small, device: gpu-1}
              - {request: right/small, device: gpu-3}
pending:
  third: {message: 'claim "third"'}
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
  - {name: gpu-0, attributes: {size: {string: small}}}
  - {name: gpu-1, attributes: {size: {string: small}}}
  - {name: gpu-2, attributes: {size: {string: big}}}
  - {name: gpu-3, attributes: {size: {string: small}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: first}
spec:
  devices:
    requests:
    - name: left
      firstAvailable:
      - {name: big, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "big"'}}]}
      - {name: small, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "small"'}}]}
    - name: right
      firstAvailable:
      - {name: big, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "big"'}}]}
      - {name: small, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "small"'}}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: second}
spec:
  devices:
    requests:
    - name: left
      firstAvailable:
      - {name: big, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "big"'}}]}
      - {name: small, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "small"'}}]}
    - name: right
      firstAvailable:
      - {name: big, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "big"'}}]}
      - {name: small, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "small"'}}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: third}
spec:
  devices:
    requests:
    - name: left
      firstAvailable:
      - {name: big, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "big"'}}]}
      - {name: small, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "small"'}}]}
    - name: right
      firstAvailable:
      - {name: big, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "big"'}}]}
      - {name: small, deviceClassName: gpu.example.com, selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].size == "small"'}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: first}
spec:
  schedulerName: dra-scheduler
  priority: 10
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
  priority: 9
  resourceClaims:
  - {name: gpu, resourceClaimName: second}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: third}
spec:
  schedulerName: dra-scheduler
  priority: 8
  resourceClaims:
  - {name: gpu, resourceClaimName: third}
  containers:
  - name: main
    image: example.com/app
    resources: {claims: [{name: gpu}]}
