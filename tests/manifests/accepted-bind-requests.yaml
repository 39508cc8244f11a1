# Each: a merge patch on the sample that the server must take.
- name: a pod without devices
  patch: {spec: {extendedResourceClaimAllocation: null}}
- name: no pod UID, as KAI writes it
  patch: {spec: {podUID: null}}
- name: a share of a GPU, as KAI writes it
  patch: {spec: {receivedResourceType: Fraction, receivedGPU: {count: 1, portion: "0.50"},
    selectedFractionalGpuGroups: [{id: 7f6c1b1a-group, computeSharingMode: sm-sharing}, {id: other}],
    selectedGPUGroups: [7f6c1b1a-group], extendedResourceClaimAllocation: null}}
- name: NUMA zones, as KAI writes them
  patch: {spec: {predictedNUMAZones: [{zone: node-0, amount: {cpu: 500m, memory: 1Gi, nvidia.com/gpu: 1}}]}}
- name: NUMA memory groups, as KAI writes them
  patch: {spec: {predictedNUMAMemoryGroups: [{memoryNodes: [node-0, node-1], amount: {memory: 120Gi}}]}}
- name: a claim that asks for nothing gets nothing
  patch: {spec: {resourceClaimAllocations: [{name: nothing, allocation: {}}]}}
- name: a device of the network, for an alternative, with everything that a result can say
  patch: {spec: {resourceClaimAllocations: [{name: net, allocation: {
    devices: {
      results: [{request: nic/fast, driver: net.example.com, pool: fabric.example.com/rack-1, device: port-1,
        adminAccess: false, shareID: a671734a-e8e5-11e4-8fde-42010af09327, consumedCapacity: {bandwidth: 1.5G, queues: 2},
        tolerations: [{key: example.com/worn, operator: Exists, effect: NoExecute, tolerationSeconds: 60}],
        bindingConditions: [net.example.com/attached], bindingFailureConditions: [net.example.com/failed],
        skipNodeOperations: ["*"]}],
      config: [{source: FromClass, requests: [nic], opaque: {driver: net.example.com,
        parameters: {apiVersion: net.example.com/v1, kind: Config, deep: {er: [1, two]}}}}]},
    nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: rack, operator: In, values: ["1"]}]}]},
    allocationTimestamp: "2026-01-02T03:04:05Z"}}]}}
- name: an init container that uses requests of two other containers
  patch: {spec: {extendedResourceClaimAllocation: {
    deviceRequests: [
      {name: container-1-request-0, exactly: {deviceClassName: gpu.example.com, count: 1}},
      {name: container-2-request-0, exactly: {deviceClassName: gpu.example.com, count: 1}}],
    containerMappings: [
      {containerName: main, resourceName: example.com/gpu, requestName: container-1-request-0},
      {containerName: side, resourceName: example.com/gpu, requestName: container-2-request-0},
      {containerName: init, resourceName: example.com/gpu, requestName: container-1-request-0},
      {containerName: init, resourceName: example.com/gpu, requestName: container-2-request-0}],
    allocation: {devices: {results: [
      {request: container-1-request-0, driver: gpu.example.com, pool: node-a, device: gpu-0},
      {request: container-2-request-0, driver: gpu.example.com, pool: node-a, device: gpu-1}]}}}}}
- name: the implicit name of a class
  patch: {spec: {extendedResourceClaimAllocation: {containerMappings: [
    {containerName: main, resourceName: deviceclass.resource.kubernetes.io/gpu.example.com,
     requestName: container-0-request-0}]}}}
- name: what devices take of their node
  patch: {spec: {nodeAllocatableResourceClaimStatuses: [
    {resourceClaimName: cores, containers: [main], mapping: [{name: cpu, quantity: 8}, {name: hugepages-2Mi, quantity: 4Mi}]},
    {resourceClaimName: "", overhead: [{name: memory, perPod: 1Gi, perContainer: 512Mi}]}]}}
