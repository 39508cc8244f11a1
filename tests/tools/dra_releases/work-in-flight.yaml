# What a release is given. The documents are: before a node exists; after all roles but the scheduler have stopped.
- apiVersion: resource.k8s.io/v1
  kind: DeviceClass
  metadata: {name: gpu.example.com}
  spec:
    selectors: [{cel: {expression: device.driver == "gpu.example.com"}}]
    extendedResourceName: example.com/gpu
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaimTemplate
  metadata: {name: one-gpu}
  spec: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com}}]}}}
- apiVersion: dra-scheduler.dev/v1alpha1
  kind: InstanceType
  metadata: {name: six-gpus}
  spec:
    requirements: [{key: kubernetes.io/os, operator: In, values: [linux]}]
    offerings: [{zone: zone-a, price: 2}]
    capacity: {cpu: 8, memory: 32Gi}
    devices: {groups: [{driver: gpu.example.com, name: "gpu-{index}", count: 6}]}
- apiVersion: karpenter.sh/v1
  kind: NodePool
  metadata: {name: gpus}
  spec:
    template:
      spec:
        nodeClassRef: {group: dra-scheduler.dev, kind: InstanceType, name: default}
        requirements: [{key: kubernetes.io/os, operator: In, values: [linux]}]
- apiVersion: scheduling.run.ai/v2
  kind: Queue
  metadata: {name: default-queue}
  spec:
    resources:
      gpu: &unlimited {quota: -1, limit: -1, overQuotaWeight: 1}
      cpu: *unlimited
      memory: *unlimited
- apiVersion: v1
  kind: Pod
  metadata: {name: running}
  spec:
    schedulerName: dra-scheduler
    containers: [{name: main, image: busybox, resources: {limits: {example.com/gpu: 2}}}]
---
- apiVersion: v1
  kind: Pod
  metadata: {name: in-flight}
  spec:
    schedulerName: dra-scheduler
    containers: [{name: main, image: busybox, resources: {claims: [{name: gpu}]}}]
    resourceClaims: [{name: gpu, resourceClaimTemplateName: one-gpu}]
- apiVersion: batch/v1
  kind: Job
  metadata: {name: gang, annotations: {kai.scheduler/batch-min-member: "2"}}
  spec:
    parallelism: 2
    completions: 2
    template:
      spec:
        schedulerName: dra-scheduler
        restartPolicy: Never
        containers: [{name: main, image: busybox, resources: {limits: {example.com/gpu: 1}}}]
- apiVersion: v1
  kind: Pod
  metadata: {name: planned}
  spec:
    schedulerName: dra-scheduler
    containers: [{name: main, image: busybox, resources: {limits: {example.com/gpu: 5}}}]
- apiVersion: v1
  kind: Pod
  metadata: {name: never-fits}
  spec:
    schedulerName: dra-scheduler
    containers: [{name: main, image: busybox, resources: {limits: {example.com/gpu: 7}}}]
