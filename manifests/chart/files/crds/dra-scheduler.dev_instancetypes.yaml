apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: instancetypes.dra-scheduler.dev
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: dra-scheduler.dev
  scope: Cluster
  names:
    kind: InstanceType
    listKind: InstanceTypeList
    plural: instancetypes
    singular: instancetype
    shortNames: [it]
    categories: [dra-scheduler]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: CPU
          type: string
          jsonPath: .spec.capacity.cpu
        - name: Memory
          type: string
          jsonPath: .spec.capacity.memory
        - name: Devices
          type: string
          jsonPath: .status.devices
        - name: Price
          type: string
          jsonPath: .status.cheapestPrice
          description: The cheapest offering that can be had, by the hour.
        - name: Valid
          type: string
          jsonPath: .status.conditions[?(@.type=="Valid")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Valid")].message
          priority: 1
      schema:
        openAPIV3Schema:
          description: 'A kind of machine, with the devices that its drivers will publish. Its name is what nodes have
            as node.kubernetes.io/instance-type.'
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The machine, its offerings and its devices.
              type: object
              required: [offerings, capacity]
              x-kubernetes-validations:
                - message: overhead is taken from capacity, which has to have the same resources
                  rule: '!has(self.overhead) || self.overhead.all(name, name in self.capacity)'
                  fieldPath: .overhead
              properties:
                requirements:
                  description: >-
                    What the labels of its nodes are; those for instance type, zone and capacity type are added
                    automatically.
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
                          - message: 'label domain "kubernetes.io" is restricted'
                            rule: >-
                              self in ["beta.kubernetes.io/arch", "beta.kubernetes.io/instance-type",
                              "beta.kubernetes.io/os", "failure-domain.beta.kubernetes.io/region",
                              "failure-domain.beta.kubernetes.io/zone", "kubernetes.io/arch",
                              "kubernetes.io/os", "node.kubernetes.io/windows-build",
                              "topology.kubernetes.io/region", "topology.kubernetes.io/zone",
                              "node.kubernetes.io/instance-type"] ||
                              self.find("^([^/]+)").endsWith("node.kubernetes.io") ||
                              self.find("^([^/]+)").endsWith("node-restriction.kubernetes.io") ||
                              !self.find("^([^/]+)").endsWith("kubernetes.io")
                          - message: 'label domain "k8s.io" is restricted'
                            rule: >-
                              self.find("^([^/]+)").endsWith("kops.k8s.io") ||
                              !self.find("^([^/]+)").endsWith("k8s.io")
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
                  x-kubernetes-validations:
                    - message: requirements with operator 'In' must have a value defined
                      rule: self.all(x, x.operator != 'In' || (has(x.values) && x.values.size() != 0))
                    - message: requirements with operator 'Gt', 'Lt', 'Gte' or 'Lte' must have a single whole number,
                        0 or more
                      rule: >-
                        self.all(x, !(x.operator in ['Gt', 'Lt', 'Gte', 'Lte']) ||
                        (has(x.values) && x.values.size() == 1 && x.values[0].matches('^[0-9]{1,18}$')))
                offerings:
                  description: The ways to get the machine.
                  type: array
                  minItems: 1
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [zone, capacityType]
                  items:
                    type: object
                    required: [zone, price]
                    properties:
                      zone:
                        description: The zone, which the node has as topology.kubernetes.io/zone.
                        type: string
                        minLength: 1
                        maxLength: 63
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      capacityType:
                        description: On-demand, spot, reserved or whatever a provider calls it.
                        type: string
                        default: on-demand
                        minLength: 1
                        maxLength: 63
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                      price:
                        description: By the hour, as a decimal in quotes or a whole number. All types have to use one
                          currency.
                        anyOf:
                          - {type: integer}
                          - {type: string}
                        x-kubernetes-int-or-string: true
                        minimum: 0
                        pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      available:
                        description: Whether it can be had at the moment.
                        type: boolean
                        default: true
                      capacity:
                        description: >-
                          How many machines exist, as in a capacity reservation, including those in use. If omitted,
                          their number is unlimited.
                        type: integer
                        format: int32
                        minimum: 0
                      machineDeployment:
                        description: For the role cluster-api, the MachineDeployment at zero replicas that Machines are
                          cloned from.
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                launchTimeout:
                  description: How long a launch may take, such as 45m. Without it, DRA_LAUNCH_TIMEOUT_SECONDS applies.
                  type: string
                  maxLength: 32
                  pattern: ^([0-9]{1,6}(s|m|h))+$
                  x-kubernetes-validations:
                    - message: launchTimeout must be from 1s to 24h
                      rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                capacity:
                  description: What the node has; without pods, it takes 110.
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    anyOf:
                      - {type: integer}
                      - {type: string}
                    x-kubernetes-int-or-string: true
                    minimum: 0
                    pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-validations:
                    - message: expected cpu and memory
                      rule: "'cpu' in self && 'memory' in self"
                declaredFeatures:
                  description: What kubelet will list in the node's status.declaredFeatures. Pods that need other features are not planned on it.
                  type: array
                  maxItems: 128
                  items: {type: string, maxLength: 253, pattern: '^[A-Z][a-zA-Z0-9]*(/[a-zA-Z][a-zA-Z0-9]*)?$'}
                overhead:
                  description: What the system, the kubelet and eviction thresholds keep of it for themselves.
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    anyOf:
                      - {type: integer}
                      - {type: string}
                    x-kubernetes-int-or-string: true
                    minimum: 0
                    pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                volumeAttachLimits:
                  description: >-
                    How many volumes a node can attach, by name of the CSI driver, as its CSINode will report.
                    Nodes are planned without a limit for other drivers.
                  type: object
                  maxProperties: 64
                  additionalProperties: {type: integer, format: int32, minimum: 0}
                devices:
                  description: The devices that drivers will publish on the node, one pool a driver.
                  type: object
                  x-kubernetes-validations:
                    - message: expected the driver of a group
                      rule: >-
                        !has(self.sharedCounters) || self.sharedCounters.all(s,
                        has(self.groups) && self.groups.exists(g, g.driver == s.driver))
                      fieldPath: .sharedCounters
                  properties:
                    groups:
                      description: Devices of one driver that are alike.
                      type: array
                      maxItems: 64
                      items:
                        type: object
                        required: [driver, name]
                        x-kubernetes-validations:
                          - message: several devices need {index} in their name
                            rule: self.count <= 1 || self.name.contains('{index}')
                            fieldPath: .name
                          - message: expected one value a device
                            rule: '!has(self.attributesByIndex) || self.attributesByIndex.all(name,
                              self.attributesByIndex[name].size() == self.count)'
                            fieldPath: .attributesByIndex
                          - message: a requestPolicy needs allowMultipleAllocations
                            rule: '!has(self.capacity) || (has(self.allowMultipleAllocations) &&
                              self.allowMultipleAllocations)
                              || self.capacity.all(name, !has(self.capacity[name].requestPolicy))'
                            fieldPath: .capacity
                          - message: bindingConditions and bindingFailureConditions go together
                            rule: (has(self.bindingConditions) && self.bindingConditions.size() > 0)
                              == (has(self.bindingFailureConditions) && self.bindingFailureConditions.size() > 0)
                            fieldPath: .bindingConditions
                          - message: a condition is in bindingConditions or in bindingFailureConditions
                            rule: '!has(self.bindingConditions) || !has(self.bindingFailureConditions) ||
                              self.bindingConditions.all(name, !(name in self.bindingFailureConditions))'
                            fieldPath: .bindingFailureConditions
                        properties:
                          driver:
                            description: The name of the DRA driver.
                            type: string
                            minLength: 1
                            maxLength: 63
                            pattern: ^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*$
                          name:
                            description: The name; {index} counts from 0.
                            type: string
                            minLength: 1
                            maxLength: 63
                            pattern: ^([a-z0-9]|\{index\})([-a-z0-9]|\{index\})*$
                          count:
                            description: How many there are.
                            type: integer
                            default: 1
                            minimum: 1
                            maximum: 512
                          attributes:
                            description: What all of them have; {index} in a string counts from 0.
                            type: object
                            maxProperties: 32
                            additionalProperties:
                              type: object
                              minProperties: 1
                              maxProperties: 1
                              properties:
                                int:
                                  description: A whole number.
                                  type: integer
                                  format: int64
                                bool:
                                  description: True or false.
                                  type: boolean
                                string:
                                  description: A string.
                                  type: string
                                  maxLength: 64
                                version:
                                  description: A semantic version.
                                  type: string
                                  minLength: 5
                                  maxLength: 64
                                ints:
                                  description: A list of whole numbers.
                                  type: array
                                  maxItems: 48
                                  items: {type: integer, format: int64}
                                bools:
                                  description: A list of booleans.
                                  type: array
                                  maxItems: 48
                                  items: {type: boolean}
                                strings:
                                  description: A list of strings.
                                  type: array
                                  maxItems: 48
                                  items: {type: string, maxLength: 64}
                                versions:
                                  description: A list of semantic versions.
                                  type: array
                                  maxItems: 48
                                  items: {type: string, minLength: 5, maxLength: 64}
                          attributesByIndex:
                            description: What is different for each of them, one value a device.
                            type: object
                            maxProperties: 32
                            additionalProperties:
                              type: array
                              maxItems: 512
                              items:
                                type: object
                                minProperties: 1
                                maxProperties: 1
                                properties:
                                  int:
                                    description: A whole number.
                                    type: integer
                                    format: int64
                                  bool:
                                    description: True or false.
                                    type: boolean
                                  string:
                                    description: A string.
                                    type: string
                                    maxLength: 64
                                  version:
                                    description: A semantic version.
                                    type: string
                                    minLength: 5
                                    maxLength: 64
                                  ints:
                                    description: A list of whole numbers.
                                    type: array
                                    maxItems: 48
                                    items: {type: integer, format: int64}
                                  bools:
                                    description: A list of booleans.
                                    type: array
                                    maxItems: 48
                                    items: {type: boolean}
                                  strings:
                                    description: A list of strings.
                                    type: array
                                    maxItems: 48
                                    items: {type: string, maxLength: 64}
                                  versions:
                                    description: A list of semantic versions.
                                    type: array
                                    maxItems: 48
                                    items: {type: string, minLength: 5, maxLength: 64}
                          capacity:
                            description: The capacities of each device by name, such as memory.
                            type: object
                            maxProperties: 32
                            additionalProperties:
                              type: object
                              required: [value]
                              properties:
                                value:
                                  description: The amount.
                                  anyOf:
                                    - {type: integer}
                                    - {type: string}
                                  x-kubernetes-int-or-string: true
                                  minimum: 0
                                  pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                requestPolicy:
                                  description: How much a request takes of it.
                                  type: object
                                  properties:
                                    default:
                                      description: The amount for a request that names none.
                                      anyOf:
                                        - {type: integer}
                                        - {type: string}
                                      x-kubernetes-int-or-string: true
                                      minimum: 0
                                      pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    validValues:
                                      description: The amounts to which a request is rounded up.
                                      type: array
                                      maxItems: 10
                                      items:
                                        anyOf:
                                          - {type: integer}
                                          - {type: string}
                                        x-kubernetes-int-or-string: true
                                        minimum: 0
                                        pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    validRange:
                                      description: The range within which a request is rounded up.
                                      type: object
                                      required: [min]
                                      properties:
                                        min:
                                          description: The smallest amount.
                                          anyOf:
                                            - {type: integer}
                                            - {type: string}
                                          x-kubernetes-int-or-string: true
                                          minimum: 0
                                          pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        max:
                                          description: The largest amount.
                                          anyOf:
                                            - {type: integer}
                                            - {type: string}
                                          x-kubernetes-int-or-string: true
                                          minimum: 0
                                          pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        step:
                                          description: The distance between two amounts, counted from min.
                                          anyOf:
                                            - {type: integer}
                                            - {type: string}
                                          x-kubernetes-int-or-string: true
                                          minimum: 0
                                          pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          consumesCounters:
                            description: What each takes of counter sets of its driver; {index} in the set's name is
                              its own.
                            type: array
                            maxItems: 2
                            items:
                              type: object
                              required: [counterSet, counters]
                              properties:
                                counterSet:
                                  description: The name of the counter set.
                                  type: string
                                  minLength: 1
                                  maxLength: 63
                                  pattern: ^([a-z0-9]|\{index\})([-a-z0-9]|\{index\})*$
                                compatibilityGroups:
                                  description: Only devices with one of these in common draw from the set at the same
                                    time.
                                  type: array
                                  maxItems: 2
                                  x-kubernetes-list-type: set
                                  items: {type: string, minLength: 1, maxLength: 63}
                                counters:
                                  description: The amounts that a device takes, by counter.
                                  type: object
                                  minProperties: 1
                                  maxProperties: 32
                                  additionalProperties:
                                    type: object
                                    required: [value]
                                    properties:
                                      value:
                                        description: The amount.
                                        anyOf:
                                          - {type: integer}
                                          - {type: string}
                                        x-kubernetes-int-or-string: true
                                        minimum: 0
                                        pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          allowMultipleAllocations:
                            description: Whether several requests may share one device.
                            type: boolean
                          taints:
                            description: The taints that each device is published with.
                            type: array
                            maxItems: 16
                            items:
                              type: object
                              required: [key, effect]
                              properties:
                                key:
                                  description: The key of the taint.
                                  type: string
                                  minLength: 1
                                  maxLength: 316
                                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(\/))?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                                value:
                                  description: The value of the taint.
                                  type: string
                                  maxLength: 63
                                  pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                                effect:
                                  description: What happens to pods that do not tolerate it.
                                  type: string
                                  enum: [None, NoSchedule, NoExecute]
                          bindsToNode:
                            description: Whether a claim with the device is for its node only.
                            type: boolean
                          bindingConditions:
                            description: >-
                              The conditions that the driver must set on an allocated device before its pod is bound.
                            type: array
                            maxItems: 4
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              minLength: 1
                              maxLength: 316
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                          bindingFailureConditions:
                            description: >-
                              The conditions by which the driver reports that an allocated device cannot be used.
                            type: array
                            maxItems: 4
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              minLength: 1
                              maxLength: 316
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                          nodeAllocatableResources:
                            description: What each takes of resources that the node offers itself, such as cpu. Needs the
                              feature gate DRANodeAllocatableResources.
                            type: object
                            maxProperties: 16
                            additionalProperties:
                              type: object
                              minProperties: 1
                              properties:
                                mapping:
                                  description: How much of the resource a device is.
                                  type: object
                                  x-kubernetes-validations:
                                    - message: expected either capacityKey or deviceMultiplier
                                      rule: has(self.capacityKey) != has(self.deviceMultiplier)
                                    - message: capacityMultiplier means nothing without capacityKey
                                      rule: '!has(self.capacityMultiplier) || has(self.capacityKey)'
                                  properties:
                                    capacityKey:
                                      description: The capacity of which it is a multiple, as far as it is consumed.
                                      type: string
                                      minLength: 1
                                      maxLength: 96
                                    capacityMultiplier:
                                      description: How much one unit of that capacity is.
                                      anyOf:
                                        - {type: integer}
                                        - {type: string}
                                      x-kubernetes-int-or-string: true
                                      minimum: 0
                                      pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    deviceMultiplier:
                                      description: How much one device is.
                                      anyOf:
                                        - {type: integer}
                                        - {type: string}
                                      x-kubernetes-int-or-string: true
                                      minimum: 0
                                      pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                overhead:
                                  description: What the use of a device costs.
                                  type: object
                                  minProperties: 1
                                  properties:
                                    perPod:
                                      description: The amount for each pod.
                                      anyOf:
                                        - {type: integer}
                                        - {type: string}
                                      x-kubernetes-int-or-string: true
                                      minimum: 0
                                      pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    perContainer:
                                      description: The amount for each container that uses the claim.
                                      anyOf:
                                        - {type: integer}
                                        - {type: string}
                                      x-kubernetes-int-or-string: true
                                      minimum: 0
                                      pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    sharedCounters:
                      description: Counter sets that devices of the driver draw from.
                      type: array
                      maxItems: 64
                      items:
                        type: object
                        required: [driver, name, counters]
                        x-kubernetes-validations:
                          - message: several counter sets need {index} in their name
                            rule: self.count <= 1 || self.name.contains('{index}')
                            fieldPath: .name
                        properties:
                          driver:
                            description: The name of the DRA driver.
                            type: string
                            minLength: 1
                            maxLength: 63
                            pattern: ^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*$
                          name:
                            description: The name; {index} counts from 0.
                            type: string
                            minLength: 1
                            maxLength: 63
                            pattern: ^([a-z0-9]|\{index\})([-a-z0-9]|\{index\})*$
                          count:
                            description: How many such sets there are.
                            type: integer
                            default: 1
                            minimum: 1
                            maximum: 512
                          counters:
                            description: The amounts in each set, by counter.
                            type: object
                            minProperties: 1
                            maxProperties: 32
                            additionalProperties:
                              type: object
                              required: [value]
                              properties:
                                value:
                                  description: The amount.
                                  anyOf:
                                    - {type: integer}
                                    - {type: string}
                                  x-kubernetes-int-or-string: true
                                  minimum: 0
                                  pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    bindings:
                      description: Devices that will agree on an attribute whose value nobody knows before the node
                        runs.
                      type: array
                      maxItems: 256
                      items:
                        type: object
                        required: [attribute, devices]
                        properties:
                          attribute:
                            description: The attribute with its domain.
                            type: string
                            maxLength: 96
                            pattern: ^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*/[A-Za-z_][A-Za-z0-9_]{0,31}$
                          devices:
                            description: The devices that will have the same value.
                            type: array
                            minItems: 1
                            maxItems: 64
                            items:
                              type: object
                              required: [driver, name]
                              x-kubernetes-validations:
                                - message: indexes need {index} in the name
                                  rule: "!has(self.indexes) || self.name.contains('{index}')"
                                  fieldPath: .name
                              properties:
                                driver:
                                  description: The name of the DRA driver.
                                  type: string
                                  minLength: 1
                                  maxLength: 63
                                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*$
                                name:
                                  description: A device, or with {index} the devices of these indexes.
                                  type: string
                                  minLength: 1
                                  maxLength: 63
                                  pattern: ^([a-z0-9]|\{index\})([-a-z0-9]|\{index\})*$
                                indexes:
                                  description: Unset, all devices of the group of that name.
                                  type: array
                                  maxItems: 512
                                  items: {type: integer, minimum: 0, maximum: 511}
                          publishedValue:
                            description: What a made-up driver publishes. Planning does not look at it.
                            type: object
                            minProperties: 1
                            maxProperties: 1
                            properties:
                              int:
                                description: A whole number.
                                type: integer
                                format: int64
                              bool:
                                description: True or false.
                                type: boolean
                              string:
                                description: A string.
                                type: string
                                maxLength: 64
                              version:
                                description: A semantic version.
                                type: string
                                minLength: 5
                                maxLength: 64
                              ints:
                                description: A list of whole numbers.
                                type: array
                                maxItems: 48
                                items: {type: integer, format: int64}
                              bools:
                                description: A list of booleans.
                                type: array
                                maxItems: 48
                                items: {type: boolean}
                              strings:
                                description: A list of strings.
                                type: array
                                maxItems: 48
                                items: {type: string, maxLength: 64}
                              versions:
                                description: A list of semantic versions.
                                type: array
                                maxItems: 48
                                items: {type: string, minLength: 5, maxLength: 64}
            status:
              description: A summary of the type, and its recent failures.
              type: object
              properties:
                deviceCount:
                  description: The number of all devices.
                  type: integer
                drivers:
                  description: The number of devices of each driver.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [driver]
                  items:
                    type: object
                    required: [driver]
                    properties:
                      driver:
                        description: The name of the DRA driver.
                        type: string
                      devices:
                        description: The number of its devices.
                        type: integer
                devices:
                  description: A summary of the drivers and their devices, for kubectl.
                  type: string
                cheapestPrice:
                  description: Of the offerings that can be had, as a decimal.
                  type: string
                deviceFailures:
                  description: How often in a row a node of the type did not provide usable devices.
                  type: integer
                  minimum: 0
                retryAfter:
                  description: Until when no node of the type is made for pods with devices.
                  type: string
                  format: date-time
                registrationFailures:
                  description: How often in a row a machine of the type did not become a usable node.
                  type: integer
                  minimum: 0
                registrationRetryAfter:
                  description: Until when no node of the type is made at all.
                  type: string
                  format: date-time
                deviceFailedOfferings:
                  description: The offerings that retryAfter is limited to. Without any, it applies to the whole type.
                  type: array
                  items:
                    type: object
                    required: [zone, capacityType]
                    properties:
                      zone:
                        description: The zone of the offering.
                        type: string
                      capacityType:
                        description: The capacity type of the offering.
                        type: string
                registrationFailedOfferings:
                  description: >-
                    The offerings that registrationRetryAfter is limited to. Without any, it applies to the whole type.
                  type: array
                  items:
                    type: object
                    required: [zone, capacityType]
                    properties:
                      zone:
                        description: The zone of the offering.
                        type: string
                      capacityType:
                        description: The capacity type of the offering.
                        type: string
                launchFailures:
                  description: How often in a row the launch of a machine of the type failed or timed out. Offerings that
                    are tried one after the other count once.
                  type: integer
                  minimum: 0
                launchRetryAfter:
                  description: Until when nothing is launched under launchFailedOfferings.
                  type: string
                  format: date-time
                launchFailedOfferings:
                  description: The offerings whose launch failed.
                  type: array
                  items:
                    type: object
                    required: [zone, capacityType]
                    properties:
                      zone:
                        description: The zone of the offering.
                        type: string
                      capacityType:
                        description: The capacity type of the offering.
                        type: string
                launchFailureMessage:
                  description: Why the last launch failed, in the provider's words.
                  type: string
                lastNodeFailure:
                  description: When a device or registration failure was counted last. Pods from before then get NodeClaims of new names.
                  type: string
                  format: date-time
                observed:
                  description: Set once a node has differed from the type in its room, its time slices or its DaemonSets.
                  type: object
                  properties:
                    generation:
                      description: The generation of the spec that this applies to. An edit of the spec ends it.
                      type: integer
                      format: int64
                    allocatable:
                      description: The most CPU, memory, disk and pods that those nodes offer, where that is too little. It counts in NodePools that have none of them.
                      type: object
                      maxProperties: 64
                      additionalProperties:
                        anyOf:
                          - {type: integer}
                          - {type: string}
                        x-kubernetes-int-or-string: true
                        pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    nodes:
                      description: The two newest nodes of each NodePool, even if they are gone. Plans in that NodePool expect the better one.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        properties:
                          nodePool:
                            description: The node's NodePool.
                            type: string
                          nodeClaim:
                            description: The node's NodeClaim.
                            type: string
                          created:
                            description: When that was created.
                            type: string
                            format: date-time
                          since:
                            description: When this entry was written.
                            type: string
                            format: date-time
                          allocatable:
                            description: What the node offers, where that is not capacity less overhead.
                            type: object
                            maxProperties: 64
                            additionalProperties:
                              anyOf:
                                - {type: integer}
                                - {type: string}
                              x-kubernetes-int-or-string: true
                              pattern: ^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          labels:
                            description: The labels that the node got after joining, and that a DaemonSet selects.
                            type: object
                            additionalProperties: {type: string}
                          isDoubted:
                            description: True once what only this node has lacked counts no longer, so that a second one is tried.
                            type: boolean
                conditions:
                  description: Whether the type is valid.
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
