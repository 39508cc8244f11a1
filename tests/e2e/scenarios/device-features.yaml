name: partitions
nodes: {node-1: [mig]}
steps:
  - templates:
      whole:
        requests:
          - name: gpu
            exactly:
              deviceClassName: mig.example.com
              selectors: [{cel: {expression: "!('partition' in device.attributes['mig.example.com'])"}}]
      quarter:
        requests:
          - name: gpu
            exactly:
              deviceClassName: mig.example.com
              selectors: [{cel: {expression: "'partition' in device.attributes['mig.example.com']"}}]
  - pods:
      large:
        resourceClaims: [{name: devices, resourceClaimTemplateName: whole}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - sees: {large: {main: 1}}
  - pods:
      small*4:
        resourceClaims: [{name: devices, resourceClaimTemplateName: quarter}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - sees: {small*4: {main: 1}}
  - pods:
      late:
        resourceClaims: [{name: devices, resourceClaimTemplateName: whole}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - pending: {late: counter}
  - delete: {small*4: null}
  - sees: {late: {main: 1}}
---
# Each of the two devices has 80Gi.
name: consumable-capacity
nodes: {node-1: [shared]}
steps:
  - templates:
      small: {requests: [{name: shared, exactly: {deviceClassName: shared.example.com, capacity: {requests: {memory: 35Gi, compute: 20}}}}]}
      large: {requests: [{name: shared, exactly: {deviceClassName: shared.example.com, capacity: {requests: {memory: 50Gi, compute: 20}}}}]}
  - pods:
      small*2:
        resourceClaims: [{name: devices, resourceClaimTemplateName: small}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - sees: {small*2: {main: {GPU_DEVICE_0_MEMORY: 35Gi}}}
  - pods:
      large:
        resourceClaims: [{name: devices, resourceClaimTemplateName: large}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - sees: {large: {main: {GPU_DEVICE_1_MEMORY: 50Gi}}}
  - pods:
      late:
        resourceClaims: [{name: devices, resourceClaimTemplateName: large}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - pending: {late: 0/1 nodes fit}
  - delete: {large: null}
  - sees: {late: {main: {GPU_DEVICE_1_MEMORY: 50Gi}}}
---
name: two-shares-of-one-nic
nodes: {node-1: [nic]}
steps:
  - templates:
      links:
        requests:
          - {name: data, exactly: {deviceClassName: nic.example.com, capacity: {requests: {ingressBandwidth: 40G}}}}
          - {name: control, exactly: {deviceClassName: nic.example.com}}
        constraints: [{matchAttribute: nic.example.com/index}]
  - pods:
      router:
        resourceClaims: [{name: devices, resourceClaimTemplateName: links}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - sees: {router: {main: 1}}
  - claim:
      router-: {status: {allocation: {devices: {results: [{consumedCapacity: {ingressBandwidth: 40G}}, {request: control}]}}}}
---
name: admin-access-to-devices-in-use
steps:
  - pods: {trainer: {containers: [{name: main, resources: {limits: {example.com/gpu: 8}}}]}}
  - sees: {trainer: {main: 8}}
  - templates: {all: {requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com, allocationMode: All, adminAccess: true}}]}}
  - pods:
      monitor:
        resourceClaims: [{name: devices, resourceClaimTemplateName: all}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - sees: {monitor: {main: 8}}
  - sees: {monitor: {main: {DRA_ADMIN_ACCESS: "true"}}, trainer: {main: {DRA_ADMIN_ACCESS: "false"}}}
---
name: binding-conditions
nodes: {node-1: [fabric]}
steps:
  - templates: {remote: {requests: [{name: fabric, exactly: {deviceClassName: fabric.example.com}}]}}
  - pods:
      trainer:
        resourceClaims: [{name: devices, resourceClaimTemplateName: remote}]
        containers: [{name: main, resources: {claims: [{name: devices}]}}]
  - claim: {trainer-: {status: {reservedFor: [{name: trainer}]}}}
  - sleep: 2
  - pod: {trainer: {spec: {nodeName: null}}}
  - start: [node-1/fabric-controller]
  - sees: {trainer: {main: 1}}
---
name: taint-evicts-and-keeps-away
steps:
  - pods: {victim: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}}
  - sees: {victim: {main: [gpu-0]}}
  - apply:
      - apiVersion: resource.k8s.io/v1
        kind: DeviceTaintRule
        metadata: {name: overheated}
        spec:
          deviceSelector: {driver: gpu.example.com, device: gpu-0}
          taint: {key: example.com/overheated, effect: NoExecute}
  - pod: {victim: null}
  - pods: {others: {containers: [{name: main, resources: {limits: {example.com/gpu: 7}}}]}}
  - sees: {others: {main: [gpu-1, gpu-2, gpu-3, gpu-4, gpu-5, gpu-6, gpu-7]}}
  - pods: {late: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}}
  - pending: {late: taint}
  - kubectl: [delete, devicetaintrule, overheated]
  - sees: {late: {main: [gpu-0]}}
