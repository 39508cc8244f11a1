apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: nodeclaims.karpenter.sh
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: karpenter.sh
  scope: Cluster
  names:
    kind: NodeClaim
    listKind: NodeClaimList
    plural: nodeclaims
    singular: nodeclaim
    categories: [karpenter]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Type
          type: string
          jsonPath: .metadata.labels.node\.kubernetes\.io/instance-type
        - name: Capacity
          type: string
          jsonPath: .metadata.labels.karpenter\.sh/capacity-type
        - name: Zone
          type: string
          jsonPath: .metadata.labels.topology\.kubernetes\.io/zone
        - name: Node
          type: string
          jsonPath: .status.nodeName
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: ImageID
          type: string
          jsonPath: .status.imageID
          priority: 1
        - name: ID
          type: string
          jsonPath: .status.providerID
          priority: 1
        - name: NodePool
          type: string
          jsonPath: .metadata.labels.karpenter\.sh/nodepool
          priority: 1
        - name: NodeClass
          type: string
          jsonPath: .spec.nodeClassRef.name
          priority: 1
        - name: Drifted
          type: string
          jsonPath: .status.conditions[?(@.type=="Drifted")].status
          priority: 1
        - name: Consolidatable
          type: string
          jsonPath: .status.conditions[?(@.type=="Consolidatable")].status
          priority: 1
        - name: Disruption
          type: string
          jsonPath: .status.conditions[?(@.type=="DisruptionReason")].reason
          priority: 1
      schema:
        openAPIV3Schema:
          description: A request for one node. It exists from before the launch until the node is removed.
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The node that is requested. It is immutable.
              type: object
              required: [nodeClassRef, requirements]
              x-kubernetes-validations:
                - message: spec is immutable
                  rule: self == oldSelf
              properties:
                nodeClassRef:
                  description: >-
                    The node class, which decides who launches the nodes. Here that is group dra-scheduler.dev, kind
                    InstanceType. The name picks the InstanceTypes whose label dra-scheduler.dev/node-class has this
                    value, and all that have no such label.
                  type: object
                  required: [group, kind, name]
                  properties:
                    group:
                      description: The API group of the node class.
                      type: string
                      minLength: 1
                      pattern: ^[^/]*$
                    kind:
                      description: The kind of the node class.
                      type: string
                      minLength: 1
                    name:
                      description: The name of the node class.
                      type: string
                      minLength: 1
                requirements:
                  description: What the labels of the node may be.
                  type: array
                  maxItems: 100
                  items:
                    type: object
                    required: [key, operator]
                    properties:
                      key:
                        description: The label.
                        type: string
                        maxLength: 316
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(\/))?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                        x-kubernetes-validations:
                          - message: 'label domain "karpenter.sh" is restricted'
                            rule: >-
                              self in ["karpenter.sh/capacity-type", "karpenter.sh/nodepool"] ||
                              !self.find("^([^/]+)").endsWith("karpenter.sh")
                          - message: 'label "kubernetes.io/hostname" is restricted'
                            rule: >-
                              self != "kubernetes.io/hostname"
                      operator:
                        description: How the label's value relates to the values; Gt, Lt, Gte and Lte compare whole
                          numbers.
                        type: string
                        enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt, Gte, Lte]
                      values:
                        description: The values that the operator compares the label with.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          maxLength: 63
                          pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      minValues:
                        description: How many different values have to remain possible.
                        type: integer
                        minimum: 1
                        maximum: 50
                  x-kubernetes-validations:
                    - message: requirements with operator 'In' must have a value defined
                      rule: self.all(x, x.operator != 'In' || (has(x.values) && x.values.size() != 0))
                    - message: requirements with operator 'Gt', 'Lt', 'Gte' or 'Lte' must have a single whole number,
                        0 or more
                      rule: >-
                        self.all(x, !(x.operator in ['Gt', 'Lt', 'Gte', 'Lte']) ||
                        (has(x.values) && x.values.size() == 1 && x.values[0].matches('^[0-9]{1,18}$')))
                    - message: requirements with 'minValues' must have at least that many values
                      rule: self.all(x, x.operator != 'In' || !has(x.minValues) || x.values.size() >= x.minValues)
                taints:
                  description: Taints that the node keeps.
                  type: array
                  items:
                    type: object
                    required: [key, effect]
                    properties:
                      key:
                        description: The key of the taint.
                        type: string
                        minLength: 1
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(\/))?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                      value:
                        description: The value of the taint.
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(\/))?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                      effect:
                        description: What happens to pods that do not tolerate it.
                        type: string
                        enum: [NoSchedule, PreferNoSchedule, NoExecute]
                      timeAdded:
                        description: When the taint was added.
                        type: string
                        format: date-time
                startupTaints:
                  description: >-
                    Taints that the node has at first and that another program removes; pods need not tolerate them.
                  type: array
                  items:
                    type: object
                    required: [key, effect]
                    properties:
                      key:
                        description: The key of the taint.
                        type: string
                        minLength: 1
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(\/))?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                      value:
                        description: The value of the taint.
                        type: string
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(\/))?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                      effect:
                        description: What happens to pods that do not tolerate it.
                        type: string
                        enum: [NoSchedule, PreferNoSchedule, NoExecute]
                      timeAdded:
                        description: When the taint was added.
                        type: string
                        format: date-time
                expireAfter:
                  description: How long the node takes new pods, counted from its creation, or Never.
                  type: string
                  default: 720h
                  pattern: ^(([0-9]+(s|m|h))+|Never)$
                terminationGracePeriod:
                  description: >-
                    How long the drain of a node may take. It overrides their own grace periods, PodDisruptionBudgets
                    and karpenter.sh/do-not-disrupt. Unset, it waits as long as it takes.
                  type: string
                  pattern: ^([0-9]+(s|m|h))+$
                resources:
                  description: The resources that the pods planned for the node need.
                  type: object
                  properties:
                    requests:
                      description: What the node has to have at least.
                      type: object
                      additionalProperties:
                        anyOf:
                          - {type: integer}
                          - {type: string}
                        x-kubernetes-int-or-string: true
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
            status:
              description: The state of the machine and its node.
              type: object
              properties:
                nodeName:
                  description: The name of the node, once it has registered.
                  type: string
                providerID:
                  description: The provider's ID of the machine, which the node has as spec.providerID.
                  type: string
                imageID:
                  description: The image that the machine was launched from.
                  type: string
                capacity:
                  description: The resources that the node is expected to have in all.
                  type: object
                  additionalProperties:
                    anyOf:
                      - {type: integer}
                      - {type: string}
                    x-kubernetes-int-or-string: true
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                allocatable:
                  description: The resources that the node is expected to offer to pods.
                  type: object
                  additionalProperties:
                    anyOf:
                      - {type: integer}
                      - {type: string}
                    x-kubernetes-int-or-string: true
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                lastPodEventTime:
                  description: When a pod was last placed on the node or left it.
                  type: string
                  format: date-time
                conditions:
                  description: Ready, the conditions that it depends on, and any faults.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, lastTransitionTime]
                    properties:
                      type:
                        description: What the condition is about.
                        type: string
                        maxLength: 316
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      status:
                        description: True, False or Unknown.
                        type: string
                        enum: ['True', 'False', Unknown]
                      reason:
                        description: The cause, as one word for programs.
                        type: string
                        maxLength: 1024
                        pattern: ^([A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?|)$
                      message:
                        description: The cause, as a sentence for people.
                        type: string
                        maxLength: 32768
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      observedGeneration:
                        description: The generation of the object that the condition is about.
                        type: integer
                        format: int64
                        minimum: 0
