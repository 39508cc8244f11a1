apiVersion: dra-scheduler.dev/v1alpha1
kind: SimulationResult
bindRequests:
- apiVersion: scheduling.run.ai/v1alpha2
  kind: BindRequest
  metadata:
    name: plain
    namespace: default
    labels:
      selected-node: n1
    ownerReferences:
    - apiVersion: v1
      kind: Pod
      name: plain
      uid: 248ac2b3-58fc-5d4a-8d2c-d02f7a8251fd
  spec:
    podName: plain
    selectedNode: n1
    podUID: 248ac2b3-58fc-5d4a-8d2c-d02f7a8251fd
    receivedResourceType: Regular
    backoffLimit: 3
- apiVersion: scheduling.run.ai/v1alpha2
  kind: BindRequest
  metadata:
    name: reader
    namespace: default
    labels:
      selected-node: n1
    ownerReferences:
    - apiVersion: v1
      kind: Pod
      name: reader
      uid: 0808412c-cf53-51e5-972a-e937ee178c30
  spec:
    podName: reader
    selectedNode: n1
    podUID: 0808412c-cf53-51e5-972a-e937ee178c30
    receivedResourceType: Regular
    resourceClaimAllocations:
    - name: gpu
      allocation:
        devices:
          results:
          - request: gpu
            driver: gpu.example.com
            pool: n1
            device: gpu-0
        nodeSelector:
          nodeSelectorTerms:
          - matchFields:
            - key: metadata.name
              operator: In
              values:
              - n1
      claimUID: 6b000536-f149-58ff-8aa5-dfaccf5bf0b8
    backoffLimit: 3
- apiVersion: scheduling.run.ai/v1alpha2
  kind: BindRequest
  metadata:
    name: stranger
    namespace: default
    labels:
      selected-node: n1
    ownerReferences:
    - apiVersion: v1
      kind: Pod
      name: stranger
      uid: 58c9fcaf-d37a-5e54-99e2-65b367f726ce
  spec:
    podName: stranger
    selectedNode: n1
    podUID: 58c9fcaf-d37a-5e54-99e2-65b367f726ce
    receivedResourceType: Regular
    resourceClaimAllocations:
    - name: gpu
      allocation:
        devices:
          results:
          - request: gpu
            driver: gpu.example.com
            pool: n1
            device: gpu-1
        nodeSelector:
          nodeSelectorTerms:
          - matchFields:
            - key: metadata.name
              operator: In
              values:
              - n1
      claimUID: 456ec2e0-14d0-5b61-a934-c9cc891e7c80
    backoffLimit: 3
- apiVersion: scheduling.run.ai/v1alpha2
  kind: BindRequest
  metadata:
    name: writer
    namespace: default
    labels:
      selected-node: n1
    ownerReferences:
    - apiVersion: v1
      kind: Pod
      name: writer
      uid: 589c7a27-2ece-5f3b-b213-0c7dc82871be
  spec:
    podName: writer
    selectedNode: n1
    podUID: 589c7a27-2ece-5f3b-b213-0c7dc82871be
    receivedResourceType: Regular
    resourceClaimAllocations:
    - name: gpu
      allocation:
        devices:
          results:
          - request: gpu
            driver: gpu.example.com
            pool: n1
            device: gpu-0
        nodeSelector:
          nodeSelectorTerms:
          - matchFields:
            - key: metadata.name
              operator: In
              values:
              - n1
      claimUID: 6b000536-f149-58ff-8aa5-dfaccf5bf0b8
    backoffLimit: 3
nodeClaims: []
nominations: []
evictions: []
pending: []
queues: []
devices:
  total: 2
  allocated: 2
stats:
  pods: 4
  nodes: 1
  searchSteps: 2
