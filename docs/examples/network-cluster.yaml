# The cluster of "Other devices" in reference/queue-rules.md: one node with four network cards, and a Job that asks for three.
apiVersion: v1
kind: Node
metadata: {name: n1}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110"}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: nic.example.com}
spec:
  selectors:
    - cel: {expression: device.driver == "nic.example.com"}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1-nics}
spec:
  driver: nic.example.com
  nodeName: n1
  pool: {name: n1, generation: 1, resourceSliceCount: 1}
  devices: [{name: nic-0}, {name: nic-1}, {name: nic-2}, {name: nic-3}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: one-nic}
spec:
  spec:
    devices:
      requests: [{name: nic, exactly: {deviceClassName: nic.example.com}}]
---
apiVersion: batch/v1
kind: Job
metadata:
  name: copy
  labels: {kai.scheduler/queue: speech}
spec:
  parallelism: 3
  template:
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      resourceClaims: [{name: nic, resourceClaimTemplateName: one-nic}]
      containers: [{name: main, image: copier, resources: {claims: [{name: nic}]}}]
