apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: nodepools.karpenter.sh
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: karpenter.sh
  scope: Cluster
  names:
    kind: NodePool
    listKind: NodePoolList
    plural: nodepools
    singular: nodepool
    categories: [karpenter]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.nodes
      additionalPrinterColumns:
        - name: NodeClass
          type: string
          jsonPath: .spec.template.spec.nodeClassRef.name
        - name: Nodes
          type: string
          jsonPath: .status.resources.nodes
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Weight
          type: integer
          jsonPath: .spec.weight
          priority: 1
        - name: CPU
          type: string
          jsonPath: .status.resources.cpu
          priority: 1
        - name: Memory
          type: string
          jsonPath: .status.resources.memory
          priority: 1
      schema:
        openAPIV3Schema:
          description: Which nodes may be launched, how many, and when they may be removed.
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The nodes that the pool may have.
              type: object
              required: [template]
              x-kubernetes-validations:
                - message: a NodePool cannot change between a fixed size (replicas) and one that follows the pods
                  rule: has(self.replicas) == has(oldSelf.replicas)
                - message: with replicas, only limits.nodes is supported
                  rule: "!has(self.replicas) || !has(self.limits) || self.limits.all(name, name == 'nodes')"
                - message: with replicas, weight is not supported
                  rule: "!has(self.replicas) || !has(self.weight)"
              properties:
                template:
                  description: What the pool's NodeClaims start from.
                  type: object
                  required: [spec]
                  properties:
                    metadata:
                      description: The labels and annotations of each NodeClaim.
                      type: object
                      properties:
                        annotations:
                          description: The annotations of each NodeClaim.
                          type: object
                          additionalProperties: {type: string}
                        labels:
                          description: The labels of each NodeClaim and its node.
                          type: object
                          maxProperties: 100
                          additionalProperties:
                            type: string
                            maxLength: 63
                            pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                          x-kubernetes-validations:
                            - message: 'label domain "karpenter.sh" is restricted'
                              rule: >-
                                self.all(x, x in ["karpenter.sh/capacity-type", "karpenter.sh/nodepool"] ||
                                !x.find("^([^/]+)").endsWith("karpenter.sh"))
                            - message: 'label "karpenter.sh/nodepool" is restricted'
                              rule: >-
                                self.all(x, x != "karpenter.sh/nodepool")
                            - message: 'label "kubernetes.io/hostname" is restricted'
                              rule: >-
                                self.all(x, x != "kubernetes.io/hostname")
                    spec:
                      description: The spec that each NodeClaim starts from.
                      type: object
                      required: [nodeClassRef, requirements]
                      properties:
                        nodeClassRef:
                          description: >-
                            The node class, which decides who launches the nodes. Here that is group dra-scheduler.dev,
                            kind InstanceType. The name picks the InstanceTypes whose label dra-scheduler.dev/node-class
                            has this value, and all that have no such label.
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
                          x-kubernetes-validations:
                            - message: nodeClassRef.group is immutable
                              rule: self.group == oldSelf.group
                            - message: nodeClassRef.kind is immutable
                              rule: self.kind == oldSelf.kind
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
                                  - message: 'label "karpenter.sh/nodepool" is restricted'
                                    rule: >-
                                      self != "karpenter.sh/nodepool"
                                  - message: 'label "kubernetes.io/hostname" is restricted'
                                    rule: >-
                                      self != "kubernetes.io/hostname"
                              operator:
                                description: How the label's value relates to the values; Gt, Lt, Gte and Lte compare
                                  whole numbers.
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
                            - message: requirements with operator 'Gt', 'Lt', 'Gte' or 'Lte' must have a single whole
                                number, 0 or more
                              rule: >-
                                self.all(x, !(x.operator in ['Gt', 'Lt', 'Gte', 'Lte']) ||
                                (has(x.values) && x.values.size() == 1 && x.values[0].matches('^[0-9]{1,18}$')))
                            - message: requirements with 'minValues' must have at least that many values
                              rule: self.all(x, x.operator != 'In' || !has(x.minValues) || x.values.size() >=
                                x.minValues)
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
                            Taints that the node has at first and that another program removes; pods need not tolerate
                            them.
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
                          description: >-
                            How long a node takes new pods, counted from its creation, or Never. It is removed once its
                            jobs have ended.
                          type: string
                          default: 720h
                          pattern: ^(([0-9]+(s|m|h))+|Never)$
                        terminationGracePeriod:
                          description: >-
                            How long an expired or drifted node waits for its jobs, and how long a drain may take. It
                            overrides the pods' own grace periods, PodDisruptionBudgets and karpenter.sh/do-not-disrupt.
                            Unset, both wait as long as it takes.
                          type: string
                          pattern: ^([0-9]+(s|m|h))+$
                disruption:
                  description: When nodes may be removed.
                  type: object
                  default: {consolidateAfter: 0s}
                  properties:
                    consolidateAfter:
                      description: How long a node has to be without a change of its pods, or Never.
                      type: string
                      default: 0s
                      pattern: ^(([0-9]+(s|m|h))+|Never)$
                    consolidationPolicy:
                      description: Whether only empty nodes are removed, or underutilized ones too.
                      type: string
                      default: WhenEmptyOrUnderutilized
                      enum: [WhenEmpty, WhenEmptyOrUnderutilized, Balanced]
                    budgets:
                      description: How many nodes may be disrupted at once. Of several budgets, the strictest applies.
                      type: array
                      default: [{nodes: 10%}]
                      maxItems: 50
                      items:
                        type: object
                        required: [nodes]
                        properties:
                          nodes:
                            description: A number, or a part of the pool's nodes.
                            type: string
                            default: 10%
                            pattern: ^((100|[0-9]{1,2})%|[0-9]+)$
                          reasons:
                            description: What the budget is about; unset, everything. Only Karpenter reads Unhealthy.
                            type: array
                            items:
                              type: string
                              enum: [Underutilized, Empty, Drifted, Unhealthy]
                          schedule:
                            description: >-
                              When the budget becomes active, as a cron schedule in UTC. If omitted, it is always
                              active.
                            type: string
                            pattern: ^(@(annually|yearly|monthly|weekly|daily|midnight|hourly))|((.+)\s(.+)\s(.+)\s(.+)\s(.+))$
                          duration:
                            description: How long it then stays active, in hours and minutes.
                            type: string
                            pattern: ^((([0-9]+(h|m))|([0-9]+h[0-9]+m))(0s)?)$
                      x-kubernetes-validations:
                        - message: "'schedule' must be set with 'duration'"
                          rule: self.all(x, has(x.schedule) == has(x.duration))
                limits:
                  description: What all nodes of the pool together may have.
                  type: object
                  additionalProperties:
                    anyOf:
                      - {type: integer}
                      - {type: string}
                    x-kubernetes-int-or-string: true
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                weight:
                  description: Pools of a higher weight are tried first. 0 if omitted.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 100
                replicas:
                  description: A fixed number of nodes, whatever pods there are.
                  type: integer
                  format: int64
                  minimum: 0
            status:
              description: The nodes that the pool has.
              type: object
              properties:
                resources:
                  description: What all nodes of the pool together have.
                  type: object
                  additionalProperties:
                    anyOf:
                      - {type: integer}
                      - {type: string}
                    x-kubernetes-int-or-string: true
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                nodes:
                  description: How many nodes there are.
                  type: integer
                  format: int64
                nodeClassObservedGeneration:
                  description: The generation of the node class that Karpenter last saw.
                  type: integer
                  format: int64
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
