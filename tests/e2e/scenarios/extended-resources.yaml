name: extended-resource
steps:
  - pods: {trainer: {containers: [{name: logger}, {name: main, resources: {limits: {example.com/gpu: 3}}}]}}
  - sees: {trainer: {main: 3, logger: 0}}
---
name: implicit-and-explicit-name
steps:
  - pods:
      trainer:
        containers:
          - {name: implicit, resources: {limits: {deviceclass.resource.kubernetes.io/gpu.example.com: 2}}}
          - {name: explicit, resources: {limits: {example.com/gpu: 1}}}
          - {name: both, resources: {limits: {deviceclass.resource.kubernetes.io/gpu.example.com: 1, example.com/gpu: 1}}}
  - sees: {trainer: {implicit: 2, explicit: 1, both: 2}}
---
# Init containers reuse the devices of later ones: nine are asked for, four are allocated, and four stay free.
name: init-containers-and-sidecar
steps:
  - pods:
      trainer:
        initContainers:
          - {name: burn-in, args: [-for=0], resources: {limits: {example.com/gpu: 3}}}
          - {name: sidecar, restartPolicy: Always, resources: {limits: {example.com/gpu: 1}}}
          - {name: warm-up, args: [-for=0], resources: {limits: {example.com/gpu: 2}}}
          - {name: download, args: [-for=0]}
        containers:
          - {name: main, resources: {limits: {example.com/gpu: 2}}}
          - {name: evaluator, resources: {limits: {example.com/gpu: 1}}}
      neighbour: {containers: [{name: main, resources: {limits: {example.com/gpu: 4}}}]}
  - sees:
      trainer: {burn-in: 3, sidecar: 1, warm-up: 2, download: 0, main: 2, evaluator: 1}
      neighbour: {main: 4}
---
name: claim-and-extended-resource
steps:
  - templates: {gpu: {requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com}}]}}
  - pods:
      trainer:
        resourceClaims: [{name: devices, resourceClaimTemplateName: gpu}]
        containers:
          - {name: main, resources: {claims: [{name: devices}], limits: {example.com/gpu: 2}}}
          - {name: evaluator, resources: {limits: {example.com/gpu: 1}}}
  - sees: {trainer: {main: 3, evaluator: 1}}
---
name: two-extended-resources
nodes: {node-1: [gpu, mig]}
steps:
  - pods:
      trainer:
        containers:
          - {name: main, resources: {limits: {example.com/gpu: 2, example.com/mig: 1}}}
          - {name: evaluator, resources: {limits: {example.com/mig: 1}}}
  - sees: {trainer: {main: 3, evaluator: 1}}
---
name: pod-level-resources
steps:
  - pods:
      trainer:
        resources: {requests: {cpu: 250m, memory: 100Mi}, limits: {memory: 200Mi}}
        containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]
  - sees: {trainer: {main: 1}}
---
# A device plugin that has gone leaves its resource on the node, with none of it allocatable.
name: allocatable-of-zero
nodes: {node-1: [device-plugin]}
steps:
  - objects: {v1/nodes: [{status: {allocatable: {example.com/gpu: "8"}}}]}
  - stop: [node-1/device-plugin]
  - objects: {v1/nodes: [{status: {allocatable: {example.com/gpu: "0"}}}]}
  - start: [node-1/gpu]
  - pods: {trainer: {containers: [{name: main, resources: {limits: {example.com/gpu: 2}}}]}}
  - sees: {trainer: {main: 2}}
  - pod: {trainer: {status: {extendedResourceClaimStatus: {}}}}
