apiVersion: v1
kind: Pod
metadata: {name: any-gpu}
spec:
  schedulerName: dra-scheduler
  containers:
    - {name: main, image: ubuntu, command: [sleep, infinity], resources: {limits: {nvidia.com/gpu: 1}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: h100}
spec:
  spec:
    devices:
      requests:
        - name: gpu
          exactly:
            deviceClassName: gpu.nvidia.com
            count: 1
            selectors:
              - cel: {expression: 'device.attributes["gpu.nvidia.com"].productName.contains("H100")'}
---
apiVersion: v1
kind: Pod
metadata: {name: h100}
spec:
  schedulerName: dra-scheduler
  resourceClaims: [{name: gpu, resourceClaimTemplateName: h100}]
  containers:
    - {name: main, image: ubuntu, command: [sleep, infinity], resources: {claims: [{name: gpu}]}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: mig}
spec:
  spec:
    devices:
      requests:
        - name: gpu
          exactly:
            deviceClassName: mig.nvidia.com
            selectors:
              - cel: {expression: 'device.attributes["gpu.nvidia.com"].profile == "1g.10gb"'}
---
apiVersion: v1
kind: Pod
metadata: {name: mig}
spec:
  schedulerName: dra-scheduler
  resourceClaims: [{name: gpu, resourceClaimTemplateName: mig}]
  containers:
    - {name: main, image: ubuntu, command: [sleep, infinity], resources: {claims: [{name: gpu}]}}
