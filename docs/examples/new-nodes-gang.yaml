# The gang of nodes/planning.md: two pods with eight GPUs each, for the NodePools of manifests/samples/instancetypes.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.nvidia.com}
spec:
  extendedResourceName: nvidia.com/gpu
  selectors: [{cel: {expression: "device.driver == 'gpu.nvidia.com' && device.attributes['gpu.nvidia.com'].type == 'gpu'"}}]
---
apiVersion: batch/v1
kind: Job
metadata:
  name: train
  annotations: {kai.scheduler/batch-min-member: "2"}
spec:
  parallelism: 2
  template:
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      tolerations: [{key: example.com/accelerated, operator: Exists}]
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 8}}}]
