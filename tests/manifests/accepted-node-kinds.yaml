# NodePools and NodeClaims in the form that users of Karpenter have them.
- name: a NodePool of another provider with everything
  kind: NodePool
  spec:
    template:
      metadata:
        labels: {billing-team: my-team, node.kubernetes.io/exclude-from-external-load-balancers: "true"}
        annotations: {example.com/owner: my-team}
      spec:
        nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}
        taints: [{key: example.com/special-taint, effect: NoSchedule}]
        startupTaints: [{key: example.com/another-taint, value: here, effect: NoExecute}]
        expireAfter: 720h
        terminationGracePeriod: 48h
        requirements:
          - {key: karpenter.k8s.aws/instance-category, operator: In, values: [c, m, r], minValues: 2}
          - {key: karpenter.k8s.aws/instance-cpu, operator: In, values: ["4", "8", "16", "32"]}
          - {key: karpenter.k8s.aws/instance-generation, operator: Gt, values: ["2"]}
          - {key: karpenter.k8s.aws/instance-memory, operator: Gte, values: ["8192"]}
          - {key: karpenter.k8s.aws/instance-local-nvme, operator: Lte, values: ["0"]}
          - {key: topology.kubernetes.io/zone, operator: NotIn, values: [us-west-2c]}
          - {key: kubernetes.io/arch, operator: Exists}
          - {key: example.com/legacy, operator: DoesNotExist}
          - {key: node.kubernetes.io/instance-type, operator: Exists, minValues: 10}
          - {key: karpenter.sh/capacity-type, operator: In, values: [spot, on-demand, reserved]}
    disruption:
      consolidationPolicy: WhenEmptyOrUnderutilized
      consolidateAfter: 1h30m
      budgets:
        - {nodes: 20%, reasons: [Empty, Drifted]}
        - {nodes: "5"}
        - {nodes: "0", schedule: "@daily", duration: 10m, reasons: [Underutilized]}
        - {nodes: 100%, schedule: "0 9 * * mon-fri", duration: 8h30m}
    limits: {cpu: "1000", memory: 1000Gi, nvidia.com/gpu: 2}
    weight: 10
- name: a NodePool with a budget for repairs, and labels in Kubernetes' domains
  kind: NodePool
  spec:
    template:
      metadata:
        labels: {node-role.kubernetes.io/gpu: "", example.k8s.io/tier: a}
      spec: &own-domains
        nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}
        requirements:
          - {key: node-role.kubernetes.io/worker, operator: Exists}
          - {key: cluster.x-k8s.io/pool, operator: In, values: [a]}
    disruption: {budgets: [{nodes: "1", reasons: [Unhealthy]}]}
- name: a NodeClaim of that NodePool
  kind: NodeClaim
  spec: *own-domains
- name: a NodePool of fixed size
  kind: NodePool
  spec:
    replicas: 3
    template:
      spec:
        nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}
        requirements: []
        expireAfter: Never
    disruption: {consolidateAfter: Never}
    limits: {nodes: 5}
- name: a NodeClaim that a provider served
  kind: NodeClaim
  spec:
    nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}
    requirements:
      - {key: karpenter.sh/nodepool, operator: In, values: [default]}
      - {key: node.kubernetes.io/instance-type, operator: In, values: [c5.large, m5.large], minValues: 2}
      - {key: topology.kubernetes.io/zone, operator: In, values: [us-west-2a]}
    resources: {requests: {cpu: 150m, memory: 1Gi, pods: "3"}}
    expireAfter: 720h
    terminationGracePeriod: 24h
- name: a machine that shares its devices by capacity
  kind: InstanceType
  spec:
    offerings: [{zone: a, capacityType: spot, price: "1.5", available: false}]
    capacity: {cpu: 4, memory: 16Gi}
    devices:
      groups:
        - driver: gpu.example.com
          name: gpu-{index}
          count: 2
          attributes: {uuid: {string: "gpu-{index}"}, numa: {ints: [0, 1]}}
          capacity:
            memory:
              value: 80Gi
              requestPolicy: {default: 1Gi, validRange: {min: 1Gi, max: 80Gi, step: 1Gi}}
            shares: {value: 10, requestPolicy: {default: 1, validValues: [1, 5]}}
          allowMultipleAllocations: true
          taints: [{key: example.com/new, effect: NoExecute}]
- name: an InstanceType whose pods wait for devices that are parts of the node
  kind: InstanceType
  spec:
    offerings: [{zone: a, capacityType: on-demand, price: "1", available: true}]
    capacity: {cpu: 8, memory: 16Gi}
    devices:
      groups:
        - driver: a.io
          name: core-{index}
          count: 8
          bindsToNode: true
          bindingConditions: [a.io/attached, Powered]
          bindingFailureConditions: [a.io/broken]
          allowMultipleAllocations: true
          capacity: {cores: {value: "8"}}
          nodeAllocatableResources:
            cpu: {mapping: {capacityKey: cores, capacityMultiplier: "2"}}
            memory: {mapping: {deviceMultiplier: 1Gi}, overhead: {perPod: 100Mi, perContainer: 10Mi}}
