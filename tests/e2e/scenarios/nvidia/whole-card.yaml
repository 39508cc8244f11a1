name: only-the-container-that-asks-gets-the-card
nodes: {node-1: [nvidia]}
steps:
  - pods: {first: {containers: [{name: main, resources: {limits: {nvidia.com/gpu: 1}}}, {name: other}]}}
  - sees: {first: {main: 1, other: 0}}
---
# The selector holds for every card that GPU=1 accepts.
name: pod-with-a-template-waits-for-the-card
nodes: {node-1: [nvidia]}
steps:
  - pods: {first: {containers: [{name: main, resources: {limits: {nvidia.com/gpu: 1}}}]}}
  - sees: {first: {main: 1}}
  - templates:
      large:
        requests:
          - name: gpu
            exactly:
              deviceClassName: gpu.nvidia.com
              selectors:
                - cel: {expression: 'device.attributes["gpu.nvidia.com"].productName.size() > 0'}
                - cel: {expression: 'device.capacity["gpu.nvidia.com"].memory.isGreaterThan(quantity("15G"))'}
  - pods:
      second:
        resourceClaims: [{name: gpu, resourceClaimTemplateName: large}]
        containers: [{name: main, resources: {claims: [{name: gpu}]}}]
  - pending: {second: 0/1 nodes fit}
  - delete: {first: null}
  - sees: {second: {main: 1}}
---
name: plugin-is-killed-under-a-running-pod
nodes: {node-1: [nvidia]}
steps:
  - pods: {first: &whole {containers: [{name: main, resources: {limits: {nvidia.com/gpu: 1}}}]}}
  - sees: {first: {main: 1}}
  - kill: [node-1/nvidia]
  - start: [node-1/nvidia]
  - pods: {second: *whole, witness: {containers: [{name: main}]}}
  - sees: {witness: {main: 0}}
  - sleep: 3
  - pending: {second: 0/1 nodes fit}
  - undisturbed: {first: witness}
  - delete: {first: null}
  - sees: {second: {main: 1}}
---
name: four-pods-of-a-job-take-turns
nodes: {node-1: [nvidia]}
steps:
  - apply:
      - apiVersion: batch/v1
        kind: Job
        metadata: {name: turns}
        spec:
          completions: 4
          parallelism: 4
          backoffLimit: 0
          template:
            spec:
              restartPolicy: Never
              containers: [{name: main, args: [-for=2s], resources: {limits: {nvidia.com/gpu: 1}}}]
  - objects: {batch/v1/jobs: [{status: {succeeded: 4}}]}
