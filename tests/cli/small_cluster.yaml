# Two nodes with a DRA driver, one with a device plugin, and a queue in which three jobs wait.
apiVersion: v1
kind: List
metadata: {annotations: {dra-scheduler.dev/dumped-at: "2030-01-01T12:00:00Z"}}
items:
  - {apiVersion: v1, kind: Node, metadata: {name: node-7, labels: {rack: a}}, status: {capacity: {cpu: "8", memory: 32Gi}}}
  - {apiVersion: v1, kind: Node, metadata: {name: node-8, labels: {rack: b}}, status: {capacity: {cpu: "8"}}}
  - apiVersion: v1
    kind: Node
    metadata: {name: old, labels: {rack: b, nvidia.com/gpu.product: T4}}
    status: {capacity: {cpu: "8", nvidia.com/gpu: "4", example.com/dongle: "9"}}
  - {apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: gpu}, spec: {}}
  - apiVersion: resource.k8s.io/v1
    kind: ResourceSlice
    metadata: {name: node-7}
    spec:
      driver: gpu.example.com
      nodeName: node-7
      pool: {name: node-7, generation: 2, resourceSliceCount: 1}
      devices:
        - {name: gpu-0, attributes: &h100 {productName: {string: H100}}}
        - {name: gpu-1, attributes: *h100}
        - {name: gpu-2, attributes: *h100, taints: [{key: broken, effect: NoSchedule}]}
  - apiVersion: resource.k8s.io/v1
    kind: ResourceSlice
    metadata: {name: node-7-outdated}
    spec:
      driver: gpu.example.com
      nodeName: node-7
      pool: {name: node-7, generation: 1, resourceSliceCount: 1}
      devices: [{name: gpu-9}]
  - apiVersion: resource.k8s.io/v1
    kind: ResourceSlice
    metadata: {name: node-8-counters}
    spec:
      driver: gpu.example.com
      nodeName: node-8
      pool: {name: node-8, generation: 1, resourceSliceCount: 2}
      sharedCounters: [{name: gpu-0, counters: {memory: {value: "2"}}}]
  - apiVersion: resource.k8s.io/v1
    kind: ResourceSlice
    metadata: {name: node-8}
    spec:
      driver: gpu.example.com
      nodeName: node-8
      pool: {name: node-8, generation: 1, resourceSliceCount: 2}
      devices:
        - {name: whole, attributes: *h100, consumesCounters: [{counterSet: gpu-0, counters: {memory: {value: "2"}}}]}
        - name: half-0
          attributes: &half {productName: {string: H100}, profile: {string: 3g}}
          consumesCounters: &one [{counterSet: gpu-0, counters: {memory: {value: "1"}}}]
        - {name: half-1, attributes: *half, consumesCounters: *one}
  - apiVersion: resource.k8s.io/v1
    kind: ResourceClaim
    metadata: {name: held, namespace: default, labels: {team: a}, creationTimestamp: "2030-01-01T09:00:00Z"}
    spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}]}}
    status:
      allocation:
        devices: {results: [{request: gpu, driver: gpu.example.com, pool: node-7, device: gpu-0}]}
        nodeSelector: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [node-7]}]}]}
  - apiVersion: resource.k8s.io/v1
    kind: ResourceClaim
    metadata: {name: half, namespace: other, labels: {team: b}}
    spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}]}}
    status: {allocation: {devices: {results: [{request: gpu, driver: gpu.example.com, pool: node-8, device: half-0}]}}}
  - apiVersion: resource.k8s.io/v1
    kind: ResourceClaim
    metadata: {name: monitor, namespace: other}
    spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, adminAccess: true}}]}}
    status:
      allocation:
        devices: {results: [{request: gpu, driver: gpu.example.com, pool: node-7, device: gpu-1, adminAccess: true}]}
  - apiVersion: v1
    kind: Pod
    metadata: {name: running, namespace: default}
    spec: {nodeName: old, containers: &three [{name: main, image: i, resources: {limits: {nvidia.com/gpu: "3"}}}]}
  - apiVersion: v1
    kind: Pod
    metadata: {name: finished, namespace: other}
    spec: {nodeName: old, containers: *three}
    status: {phase: Succeeded}
  - {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: default-queue, labels: {tier: low}, creationTimestamp: "2029-12-20T12:00:00Z"}, spec: {}}
  - {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: idle}, spec: {}}
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent}, value: 50}
  - apiVersion: scheduling.run.ai/v2alpha2
    kind: PodGroup
    metadata:
      name: pg-new-job
      namespace: default
      labels: {team: a}
      creationTimestamp: "2030-01-01T11:00:00Z"
      ownerReferences: [{apiVersion: batch/v1, kind: Job, name: new-job, uid: j}]
    spec: {minMember: 2, queue: default-queue}
  - apiVersion: v1
    kind: Pod
    metadata:
      name: new-job-0
      namespace: default
      labels: {job-name: new-job}
      annotations: {pod-group-name: pg-new-job}
      creationTimestamp: "2030-01-01T11:00:00Z"
      ownerReferences: &job [{apiVersion: batch/v1, kind: Job, name: new-job, uid: j, controller: true}]
    spec: {schedulerName: dra-scheduler, containers: [{name: main, image: i}], resourceClaims: [{name: gpu, resourceClaimName: held}]}
  - apiVersion: v1
    kind: Pod
    metadata:
      name: new-job-1
      namespace: default
      labels: {job-name: new-job}
      annotations: {pod-group-name: pg-new-job}
      creationTimestamp: "2030-01-01T11:00:00Z"
      ownerReferences: *job
    spec: {schedulerName: dra-scheduler, containers: *three}
  - apiVersion: v1
    kind: Pod
    metadata: {name: oldest, namespace: other, creationTimestamp: "2030-01-01T07:00:00Z"}
    spec: {schedulerName: dra-scheduler, containers: *three}
  - apiVersion: v1
    kind: Pod
    metadata: {name: urgent, namespace: other, creationTimestamp: "2030-01-01T11:55:00Z"}
    spec: {schedulerName: dra-scheduler, priorityClassName: urgent, containers: *three}
