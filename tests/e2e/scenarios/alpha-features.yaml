# These need fields of Kubernetes 1.37 that dra-example-driver does not publish, and use the second driver.
name: node-allocatable-resources
gates: [DRANodeAllocatableResources, DRAListTypeAttributes]
nodes: {node-1: [cpu]}
drivers:
  cpu:
    slices:
      - devices:
          - {name: core-0, nodeAllocatableResources: {cpu: {mapping: {deviceMultiplier: 1500m}}}}
          - {name: core-1, nodeAllocatableResources: {cpu: {mapping: {deviceMultiplier: 1500m}}}}
steps:
  - templates: {core: {requests: [{name: cpu, exactly: {deviceClassName: cpu.example.com}}]}}
  - pods:
      pinned:
        resourceClaims: [{name: devices, resourceClaimTemplateName: core}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - sees: {pinned: {main: 1}}
  - pod: {pinned: {status: {phase: Running, nodeAllocatableResourceClaimStatuses: [{containers: [main]}]}}}
  # A device is free, but the node's two cpus do not suffice for it.
  - pods:
      late:
        resourceClaims: [{name: devices, resourceClaimTemplateName: core}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - pending: {late: Insufficient cpu}
  - delete: {pinned: null}
  - sees: {late: {main: 1}}
---
name: list-attributes
gates: [DRANodeAllocatableResources, DRAListTypeAttributes]
nodes: {node-1: [linked]}
drivers:
  linked:
    slices:
      - devices:
          - {name: card-0, attributes: {switches: {ints: [0, 1]}}}
          - {name: card-1, attributes: {switches: {ints: [2, 3]}}}
          - {name: card-2, attributes: {switches: {ints: [3, 4]}}}
steps:
  - templates:
      pair:
        requests: [{name: cards, exactly: {deviceClassName: linked.example.com, count: 2}}]
        constraints: [{matchAttribute: linked.example.com/switches}]
  - pods:
      trainer:
        resourceClaims: [{name: devices, resourceClaimTemplateName: pair}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - sees: {trainer: {main: [card-1, card-2]}}
