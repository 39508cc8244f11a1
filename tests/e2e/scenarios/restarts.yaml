name: kubelet-killed
steps:
  - pods:
      stays: {containers: [{name: main, resources: {limits: {example.com/gpu: 2}}}]}
      leaves: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}
  - pod: {stays: {status: {phase: Running}}, leaves: {status: {phase: Running}}}
  - kill: [node-1/kubelet]
  - pods: {arrives: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}}
  - pod: {arrives: {spec: {nodeName: node-1}}}
  - delete: {leaves: null}
  - start: [node-1/kubelet]
  - sees: {arrives: {main: 1}, stays: {main: 2}}
  - pod: {leaves: null, stays: {status: {phase: Running, containerStatuses: [{restartCount: 0}]}}}
---
name: driver-restarted
steps:
  - pods: {before: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}}
  - sees: {before: {main: 1}}
  - stop: [node-1/gpu]
  - pods: {meanwhile: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}}
  - event: {meanwhile: FailedPrepareDynamicResources}
  - start: [node-1/gpu]
  - sees: {meanwhile: {main: 1}}
---
# kubelet deletes the slices of a driver that has been gone for 30 seconds.
name: driver-gone
steps:
  - pods: {before: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}}
  - sees: {before: {main: 1}}
  - stop: [node-1/gpu]
  - published: {node-1/gpu: 0}
  - pods: {meanwhile: {containers: [{name: main, resources: {limits: {example.com/gpu: 7}}}]}}
  - pending: {meanwhile: the node has published no ResourceSlices}
  - start: [node-1/gpu]
  - sees: {meanwhile: {main: 7}}
---
name: driver-back-with-half-the-devices
steps:
  - pods: {large: {containers: [{name: main, resources: {limits: {example.com/gpu: 5}}}]}}
  - sees: {large: {main: [gpu-0, gpu-1, gpu-2, gpu-3, gpu-4]}}
  - stop: [node-1/gpu]
  - configure: {gpu: {flags: [--num-devices=4]}}
  - start: [node-1/gpu]
  - published: {node-1/gpu: 4}
  - pods: {small: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}}
  - pending: {small: 0/1 nodes fit}
  - delete: {large: null}
  - sees: {small: {main: 1}}
---
name: operator-killed-while-pods-arrive
steps:
  - pods: {early*2: {containers: [{name: main, resources: {limits: {example.com/gpu: 2}}}]}}
  - kill: [operator]
  - pods: {late*2: {containers: [{name: main, resources: {limits: {example.com/gpu: 2}}}]}}
  - start: [operator]
  - sees: {early*2: {main: 2}, late*2: {main: 2}}
---
# While kubelet is away somebody else binds an older pod to the same room. kubelet admits the older one first.
name: refused-by-kubelet
steps:
  - kill: [node-1/kubelet]
  - pods: {rival: {schedulerName: nobody, containers: [{name: main, resources: {requests: {cpu: 2}}}]}}
  - sleep: 1.1
  - pods: {refused: {containers: [{name: main, resources: {requests: {cpu: 1}, limits: {example.com/gpu: 8}}}]}}
  - pod: {refused: {spec: {nodeName: node-1}}}
  - bind: {rival: node-1}
  - start: [node-1/kubelet]
  - pod: {refused: {status: {phase: Failed, reason: OutOfcpu}}}
  # A driver that starts publishes at once what kubelet has deleted.
  - stop: [node-1/gpu]
  - start: [node-1/gpu]
  - pods: {next: {containers: [{name: main, resources: {limits: {example.com/gpu: 8}}}]}}
  - sees: {next: {main: 8}}
