apiVersion: resource.nvidia.com/v1beta1
kind: ComputeDomain
metadata: {name: training}
spec:
  numNodes: 0
  channel:
    resourceClaimTemplate: {name: training-channel}
---
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: training}
spec:
  minMember: 2
  topologyConstraint: {requiredTopologyLevel: nvidia.com/gpu.clique}
---
apiVersion: batch/v1
kind: Job
metadata: {name: training}
spec:
  parallelism: 2
  template:
    metadata:
      annotations: {pod-group-name: training}
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      resourceClaims: [{name: channel, resourceClaimTemplateName: training-channel}]
      containers:
        - name: worker
          image: example.com/trainer
          resources:
            limits: {nvidia.com/gpu: 4}
            claims: [{name: channel}]
