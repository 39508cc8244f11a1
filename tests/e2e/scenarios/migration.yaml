# Plugin and driver give the same names to their devices, so a device that is used twice is a violation.
name: from-device-plugin-to-dra
nodes: {node-1: [device-plugin], node-2: [gpu]}
steps:
  - apply:
      - apiVersion: apps/v1
        kind: Deployment
        metadata: {name: serving}
        spec:
          replicas: 4
          selector: {matchLabels: {app: serving}}
          template:
            metadata: {labels: {app: serving}}
            spec: {containers: [{name: main, resources: {limits: {example.com/gpu: 3}}}]}
  - running: {node-1/device-plugin: 2, node-2/dra: 2}
  - stop: [node-1/device-plugin]
  - objects: {v1/nodes: [{status: {allocatable: {example.com/gpu: "0"}}}, {}]}
  - start: [node-1/gpu]
  # All eight devices look free to DRA now, and six are in use.
  - templates: {one: {requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com}}]}}
  - pods:
      extended:
        nodeSelector: {kubernetes.io/hostname: node-1}
        containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]
      claiming:
        nodeSelector: {kubernetes.io/hostname: node-1}
        resourceClaims: [{name: gpu, resourceClaimTemplateName: one}]
        containers: [{name: main, resources: {claims: [{name: gpu}]}}]
  - pending: &waiting
      extended: pods that got example.com/gpu from the device plugin must end first
      claiming: pods that got example.com/gpu from the device plugin must end first
  - kill: [node-1/kubelet, node-1/gpu, node-2/gpu]
  - start: [node-1/kubelet, node-2/gpu]
  - published: {node-1/gpu: 0}
  - pending: {extended: the node has published no ResourceSlices}
  - start: [node-1/gpu]
  - pending: *waiting
  - running: {node-1/device-plugin: 2, node-2/dra: 2}
  - kubectl: [delete, pods, --selector=app=serving, --field-selector=spec.nodeName=node-1, --wait=false]
  - running: {node-1/dra: 4, node-2/dra: 2}
