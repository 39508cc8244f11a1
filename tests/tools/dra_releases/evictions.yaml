# The documents are: what is there throughout; a pod that fills the one node with GPUs; the pod that evicts it.
- apiVersion: resource.k8s.io/v1
  kind: DeviceClass
  metadata: {name: gpu.nvidia.com}
  spec:
    selectors: [{cel: {expression: device.driver == "gpu.nvidia.com"}}]
    extendedResourceName: example.com/gpu
- apiVersion: scheduling.k8s.io/v1
  kind: PriorityClass
  metadata: {name: high}
  value: 50
- apiVersion: dra-scheduler.dev/v1alpha1
  kind: InstanceType
  metadata: {name: six-gpus}
  spec:
    requirements: &linux [{key: kubernetes.io/os, operator: In, values: [linux]}]
    offerings: [{zone: zone-a, price: 2}]
    capacity: {cpu: 8, memory: 32Gi}
    devices: {groups: [{driver: gpu.nvidia.com, name: "gpu-{index}", count: 6}]}
- apiVersion: dra-scheduler.dev/v1alpha1
  kind: InstanceType
  metadata: {name: small}
  spec:
    requirements: *linux
    offerings: [{zone: zone-a, price: 1}]
    capacity: {cpu: 2, memory: 8Gi}
- apiVersion: karpenter.sh/v1
  kind: NodePool
  metadata: {name: gpus}
  spec:
    limits: {cpu: 8}
    disruption: {consolidateAfter: Never}
    template:
      spec:
        nodeClassRef: &class {group: dra-scheduler.dev, kind: InstanceType, name: default}
        requirements: [{key: node.kubernetes.io/instance-type, operator: In, values: [six-gpus]}]
- apiVersion: karpenter.sh/v1
  kind: NodePool
  metadata: {name: drifting}
  spec:
    template:
      spec:
        nodeClassRef: *class
        requirements: [{key: node.kubernetes.io/instance-type, operator: In, values: [small]}]
- apiVersion: scheduling.run.ai/v2
  kind: Queue
  metadata: {name: default-queue}
  spec:
    resources:
      gpu: &unlimited {quota: -1, limit: -1, overQuotaWeight: 1}
      cpu: *unlimited
      memory: *unlimited
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: web}
  spec:
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        schedulerName: dra-scheduler
        nodeSelector: {karpenter.sh/nodepool: drifting}
        containers: [{name: main, image: busybox}]
- apiVersion: v1
  kind: Pod
  metadata: {name: forced}
  spec: &one-gpu
    schedulerName: dra-scheduler
    priorityClassName: high
    containers: [{name: main, image: busybox, resources: {limits: {example.com/gpu: 1}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: gang, annotations: {kai.scheduler/batch-min-member: "2"}}
  spec:
    replicas: 2
    podManagementPolicy: Parallel
    selector: {matchLabels: {app: gang}}
    template:
      metadata: {labels: {app: gang}}
      spec: *one-gpu
- apiVersion: scheduling.run.ai/v2alpha2
  kind: PodGroup
  metadata: {name: victim}
  spec: {minMember: 1, queue: default-queue}
---
apiVersion: v1
kind: Pod
metadata: {name: victim, annotations: {pod-group-name: victim}}
spec:
  schedulerName: dra-scheduler
  containers: [{name: main, image: busybox, resources: {limits: {example.com/gpu: 3}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: urgent}
spec:
  schedulerName: dra-scheduler
  priorityClassName: high
  containers: [{name: main, image: busybox, resources: {limits: {example.com/gpu: 3}}}]
