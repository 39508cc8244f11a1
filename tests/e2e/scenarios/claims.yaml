name: template-claim
steps:
  - templates: {gpu: {requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com}}]}}
  - pods:
      trainer:
        resourceClaims: [{name: devices, resourceClaimTemplateName: gpu}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}, {name: logger}]
  - sees: {trainer: {main: 1, logger: 0}}
---
name: requests-in-different-containers
steps:
  - templates:
      pipeline:
        requests:
          - {name: prefill, exactly: {deviceClassName: gpu.example.com, count: 3}}
          - {name: decode, exactly: {deviceClassName: gpu.example.com}}
  - pods:
      server:
        resourceClaims: [{name: devices, resourceClaimTemplateName: pipeline}]
        containers:
          - {name: prefill, resources: {claims: [{name: devices, request: prefill}]}}
          - {name: decode, resources: {claims: [{name: devices, request: decode}]}}
          - {name: monitor, resources: {claims: [{name: devices}]}}
  - sees: {server: {prefill: 3, decode: 1, monitor: 4}}
---
# The container names the request, the allocation its subrequest.
name: first-available
steps:
  - templates:
      elastic:
        requests:
          - name: gpus
            firstAvailable:
              - {name: many, deviceClassName: gpu.example.com, count: 9}
              - {name: few, deviceClassName: gpu.example.com, count: 3}
  - pods:
      trainer:
        resourceClaims: [{name: devices, resourceClaimTemplateName: elastic}]
        containers:
          - {name: main, resources: {claims: [{name: devices, request: gpus}]}}
          - {name: monitor, resources: {claims: [{name: devices}]}}
  - sees: {trainer: {main: 3, monitor: 3}}
---
name: shared-claim-is-freed-with-its-last-pod
steps:
  - claims: {common: {requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com}}]}}
  - pods:
      user*3:
        resourceClaims: [{name: devices, resourceClaimName: common}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - sees: {user*3: {main: 1}}
  - delete: {user*2: null}
  - claim: {common: {status: {allocation: {}, reservedFor: [{name: user-2}]}}}
  - delete: {user-2: null}
  - claim: {common: {status: {allocation: null}}}
---
# The driver writes into the same status as the binder.
name: device-status-of-the-driver
steps:
  - templates: {gpu: {requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com}}]}}
  - pods:
      claimed:
        resourceClaims: [{name: devices, resourceClaimTemplateName: gpu}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
      extended: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}
  - sees: {claimed: {main: 1}, extended: {main: 1}}
  - claim:
      claimed-: {status: {devices: [{driver: gpu.example.com}], reservedFor: [{name: claimed}]}}
      extended-: {status: {devices: [{driver: gpu.example.com}], reservedFor: [{name: extended}]}}
---
name: burst-before-its-template
nodes: {node-1: [nic]}
steps:
  - pods:
      client*16:
        resourceClaims: [{name: devices, resourceClaimTemplateName: link}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - templates:
      link:
        requests:
          - name: nic
            exactly: {deviceClassName: nic.example.com, capacity: {requests: {ingressBandwidth: 5G, egressBandwidth: 5G}}}
  - sees: {client*16: {main: 1}}
