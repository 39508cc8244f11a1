name: member-on-a-tainted-device-is-replaced-on-a-sound-one
nodes: {node-1: [few]}
drivers: {few: {flags: [--num-devices=4]}}
settings: {DRA_FAULT_TAINTS: example.com/xid}
steps:
  - apply:
      - {apiVersion: scheduling.run.ai/v2alpha2, kind: PodGroup, metadata: {name: workers}, spec: {minMember: 3}}
      - apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: worker}
        spec:
          replicas: 3
          podManagementPolicy: Parallel
          selector: {matchLabels: {app: worker}}
          template:
            metadata: {labels: {app: worker}, annotations: {pod-group-name: workers}}
            spec:
              terminationGracePeriodSeconds: 10
              containers: [{name: main, args: [-ignore-sigterm], resources: {limits: {example.com/few: 1}}}]
  - pod: {worker*3: {}}
  - sees: {worker-0: {main: [gpu-0]}, worker-1: {main: [gpu-1]}, worker-2: {main: [gpu-2]}}
  - apply:
      - apiVersion: resource.k8s.io/v1
        kind: DeviceTaintRule
        metadata: {name: xid}
        spec:
          deviceSelector: {driver: few.example.com, device: gpu-2}
          taint: {key: example.com/xid, value: "79", effect: NoSchedule}
  - event: {workers: "DeviceTainted: pod worker-2: device few.example.com/node-1/gpu-2 has taint example.com/xid=79"}
  - event: {worker-2: "FaultyPodEvicted: "}
  - claim: {worker-2-: {status: {allocation: {devices: {results: [{device: gpu-3}]}}}}}
  - pod: {worker-2: {metadata: {deletionTimestamp: null}, status: {phase: Running}}}
  - sees: {worker-2: {main: [gpu-3]}}
  - undisturbed: {worker*2: worker-2}
  - kubectl: [delete, devicetaintrule, xid]
  - kubectl: [delete, statefulset/worker, podgroups.scheduling.run.ai/workers]
