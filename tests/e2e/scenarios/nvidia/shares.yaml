name: shares-are-turned-on-while-a-pod-has-the-whole-card
nodes: {node-1: [nvidia]}
steps:
  - policies: null
  - pods: {whole: {containers: [{name: main, resources: {limits: {nvidia.com/gpu: 1}}}]}}
  - sees: {whole: {main: 1}}
  - stop: [node-1/nvidia]
  - start: [node-1/nvidia-shares]
  - pods: {quarter: {annotations: {gpu-fraction: "0.25"}, containers: [{name: main}]}}
  - sleep: 3
  - pending: {quarter: 0/1 nodes fit}
  - delete: {whole: null}
  - sees: {quarter: {main: 1}}
---
name: four-quarters-make-way-for-a-whole-card
nodes: {node-1: [nvidia-shares]}
steps:
  - policies: null
  - queues: {cards: 1, parts: 0}
  - pods:
      quarter*4: &quarter
        labels: {kai.scheduler/queue: parts}
        annotations: {gpu-fraction: "0.25"}
        containers: [{name: main, args: [-save=4s]}]
  - sees: {quarter*4: {main: 1}}
  - pods: {fifth: *quarter}
  - pending: {fifth: 0/1 nodes fit}
  - pods:
      whole:
        labels: {kai.scheduler/queue: cards}
        containers: [{name: main, resources: {limits: {nvidia.com/gpu: 1}}}]
  - sees: {whole: {main: 1}}
  - exited: {quarter*4: 0}
  - pending: {fifth: ""}
---
# A control: with shares the plugin prepares any claim, so only the card's memory shows the overlap.
name: early-handover-of-a-shared-card-fails-an-allocation
nodes: {node-1: [nvidia-shares]}
settings: {DRA_COOLDOWN_SECONDS: "0"}
violations: [next/main .*CUDA_ERROR_OUT_OF_MEMORY]
steps:
  - policies: null
  - pods: {old: {containers: [{name: main, args: [-ignore-sigterm], resources: {limits: {nvidia.com/gpu: 1}}}]}}
  - pod: {old: {status: {phase: Running}}}
  - sees: {old: {main: 1}}
  - pods: {next: {annotations: {gpu-fraction: "0.25"}, containers: [{name: main}]}}
  - delete: {old: 30}
  - event: {old: Killing}
  - delete: {old: 0}
  - sees: {next: {main: 1}}
