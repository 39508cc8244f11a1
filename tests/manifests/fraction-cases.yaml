# Pods at admission. `spec` is merged into a pod with the containers main and side.
# Expected: `template` and `container` (by default main), or the message `refused`, or with neither no change.
- {annotations: {gpu-fraction: "0.5"}, template: gpu-fraction-0.5}
- {annotations: {gpu-fraction: ".25"}, template: gpu-fraction-0.25}
- {annotations: {gpu-fraction: "0.050"}, template: gpu-fraction-0.050}
- {annotations: {gpu-fraction: "0.333333333333333333"}, template: gpu-fraction-0.333333333333333333}
- {annotations: {gpu-memory: "2000"}, template: gpu-memory-2000}
- {annotations: {gpu-memory: "2000", gpu-fraction: ""}, template: gpu-memory-2000}
- {annotations: {gpu-fraction: "0.5", gpu-fraction-num-devices: "1"}, template: gpu-fraction-0.5}
- {annotations: {gpu-fraction: "0.5", gpu-fraction-num-devices: "2"}, template: gpu-fraction-0.5-x2}
- {annotations: {gpu-memory: "1", gpu-fraction-num-devices: "32"}, template: gpu-memory-1-x32}
- {annotations: {gpu-fraction: "0.5", gpu-fraction-container-name: side}, template: gpu-fraction-0.5, container: side}
- {annotations: {gpu-fraction: "0.5", gpu-fraction-container-name: ""}, template: gpu-fraction-0.5}
- annotations: {gpu-fraction: "0.5", gpu-fraction-container-name: warm-up}
  spec: {initContainers: [{name: fetch, image: x}, {name: warm-up, image: x}]}
  template: gpu-fraction-0.5
  container: warm-up
- annotations: {gpu-fraction: "0.5"}
  spec: {initContainers: [{name: fetch, image: x}]}
  template: gpu-fraction-0.5
# Other claims stay.
- annotations: {gpu-fraction: "0.5"}
  spec:
    resourceClaims: [{name: link, resourceClaimTemplateName: nic}, {name: channel, resourceClaimName: channel}]
    containers:
      - {name: main, image: x, resources: {limits: {cpu: "1"}, claims: [{name: link}]}}
      - {name: side, image: x, resources: {claims: [{name: channel}]}}
  template: gpu-fraction-0.5
# The server only warns of a variable that is set twice.
- annotations: {gpu-fraction: "0.5"}
  spec: {containers: [{name: main, image: x, env: [{name: A, value: "1"}, {name: A, value: "2"}]}]}
  template: gpu-fraction-0.5
- annotations: {gpu-fraction: "0.5"}
  spec: {containers: [{name: main, image: x, env: [{name: GPU_PORTION, value: "0.4"}]}]}
  template: gpu-fraction-0.5
  keepsVariables: true

# Left alone.
- {annotations: {}}
- {annotations: {gpu-fraction: ""}}
- {annotations: {gpu-fraction-container-name: nobody}}
- {annotations: {gpu-fraction: "0.5"}, spec: {schedulerName: kai-scheduler}}
- {annotations: {gpu-fraction: half}, spec: {schedulerName: kai-scheduler}}
- annotations: {gpu-fraction: "0.5"}
  spec:
    resourceClaims: [{name: gpu-fraction, resourceClaimTemplateName: mine}]
    containers: [{name: main, image: x}, {name: side, image: x, resources: {claims: [{name: gpu-fraction}]}}]

# Refused.
- {annotations: {gpu-fraction: half}, refused: "gpu-fraction: expected a decimal number above 0 and below 1, such as 0.5, got 'half'"}
- {annotations: {gpu-fraction: "0"}, refused: "got '0'"}
- {annotations: {gpu-fraction: "0.00"}, refused: "got '0.00'"}
- {annotations: {gpu-fraction: "1"}, refused: "got '1'"}
- {annotations: {gpu-fraction: "1.5"}, refused: "got '1.5'"}
- {annotations: {gpu-fraction: "-0.5"}, refused: "got '-0.5'"}
- {annotations: {gpu-fraction: "0,5"}, refused: "got '0,5'"}
- {annotations: {gpu-fraction: NaN}, refused: "got 'NaN'"}
- {annotations: {gpu-fraction: " 0.5"}, refused: "got ' 0.5'"}
- {annotations: {gpu-fraction: "0.5\n"}, refused: 'got ''0.5\n'''}
- {annotations: {gpu-fraction: "0.٥"}, refused: "got '0.٥'"}
- {annotations: {gpu-fraction: "0.3333333333333333333333333333333333333333333333333333333333333333333333"}, refused: expected a decimal number}
- {annotations: {gpu-memory: 2Gi}, refused: "gpu-memory: expected a whole number of MiB above 0, such as 2000, got '2Gi'"}
- {annotations: {gpu-memory: "0"}, refused: "got '0'"}
- {annotations: {gpu-memory: "1.5"}, refused: "got '1.5'"}
- {annotations: {gpu-memory: "8589934592"}, refused: "got '8589934592'"}
- {annotations: {gpu-memory: "1", gpu-fraction-num-devices: "0"}, refused: "from 1 to 32, got '0'"}
- {annotations: {gpu-memory: "1", gpu-fraction-num-devices: "33"}, refused: "from 1 to 32, got '33'"}
- {annotations: {gpu-fraction-num-devices: "2"}, refused: got only gpu-fraction-num-devices}
- {annotations: {gpu-fraction: "0.5", gpu-memory: "2000"}, refused: got both}
- {annotations: {gpu-fraction: "0.5", gpu-fraction-container-name: nobody}, refused: "a container of the pod, got 'nobody'"}
- annotations: {gpu-memory: "2000"}
  spec: {initContainers: [{name: fetch, image: x, resources: {limits: {nvidia.com/gpu: "1"}}}]}
  refused: gpu-memory or a request for nvidia.com/gpu
