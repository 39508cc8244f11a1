# The victim uses its whole grace period. A container that starts while another still has its device fails any scenario.
name: preemptor-starts-after-its-victim-has-ended
steps:
  - apply: [{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 50}]
  - pods:
      victim:
        terminationGracePeriodSeconds: 20
        containers: [{name: main, args: [-ignore-sigterm], resources: {limits: {example.com/gpu: 8}}}]
  - sees: {victim: {main: 8}}
  - pods: {urgent: {priorityClassName: high, containers: [{name: main, resources: {limits: {example.com/gpu: 8}}}]}}
  - pod: {urgent: {spec: {nodeName: null}, status: {nominatedNodeName: node-1}}}
  - event: {victim: "Preempted: ", urgent: "Preempting: "}
  - sees: {urgent: {main: 8}}
  - pod: {victim: null}
---
name: gang-of-four-on-two-nodes
nodes: {node-1: [gpu], node-2: [gpu]}
steps:
  - pods: {other: {containers: [{name: main, resources: {limits: {example.com/gpu: 4}}}]}}
  - sees: {other: {main: 4}}
  - apply:
      - {apiVersion: scheduling.run.ai/v2alpha2, kind: PodGroup, metadata: {name: workers}, spec: {minMember: 4}}
      - apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: worker}
        spec:
          replicas: 4
          podManagementPolicy: Parallel
          selector: {matchLabels: {app: worker}}
          template:
            metadata: {labels: {app: worker}, annotations: {pod-group-name: workers}}
            spec: {containers: [{name: main, resources: {limits: {example.com/gpu: 4}}}]}
  - pod: {worker*4: {}}
  - sleep: 3
  - pending: {worker*4: workers}
  - delete: {other: null}
  - sees: {worker*4: {main: 4}}
  - running: {node-1/dra: 2, node-2/dra: 2}
  - kubectl: [delete, statefulset, worker]
