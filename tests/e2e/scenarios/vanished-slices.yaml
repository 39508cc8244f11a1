# The driver is kept away, so that the scenario and not the driver's timer decides when the slices come back.
name: no-node-planned-after-kubelet-restart
steps:
  - apply:
      - apiVersion: dra-scheduler.dev/v1alpha1
        kind: InstanceType
        metadata: {name: gpu-16}
        spec:
          offerings: [{zone: a, price: "1"}]
          capacity: {cpu: "8", memory: 32Gi}
          devices: {groups: [{driver: gpu.example.com, name: "gpu-{index}", count: 16}]}
      - apiVersion: karpenter.sh/v1
        kind: NodePool
        metadata: {name: gpu}
        spec:
          template:
            spec: {nodeClassRef: {group: dra-scheduler.dev, kind: InstanceType, name: default}, requirements: []}
  - pods: {before: {containers: [{name: main, resources: {limits: {example.com/gpu: 2}}}]}}
  - sees: {before: {main: 2}}
  - kill: [node-1/kubelet, node-1/gpu]
  - start: [node-1/kubelet]
  - published: {node-1/gpu: 0}
  # A pod that starts shows that the new kubelet is Ready.
  - pods: {plain: {nodeName: node-1, containers: [{name: main}]}}
  - sees: {plain: {main: 0}}
  - objects: {v1/nodes: [{spec: {taints: null}}]}
  - pods: {meanwhile: {containers: [{name: main, resources: {limits: {example.com/gpu: 6}}}]}}
  - pending: {meanwhile: "the node has published no ResourceSlices; no new node: waiting until"}
  - start: [node-1/gpu]
  - sees: {meanwhile: {main: 6}}
  - objects: {karpenter.sh/v1/nodeclaims: []}
  # The NodePool does work: the node is full now.
  - pods: {beyond: {containers: [{name: main, resources: {limits: {example.com/gpu: 6}}}]}}
  - objects: {karpenter.sh/v1/nodeclaims: [{}]}
