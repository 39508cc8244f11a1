apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: bindrequests.scheduling.run.ai
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: scheduling.run.ai
  scope: Namespaced
  names:
    kind: BindRequest
    listKind: BindRequestList
    plural: bindrequests
    singular: bindrequest
    shortNames: [br]
    categories: [dra-scheduler]
  versions:
    - name: v1alpha2
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Pod
          type: string
          jsonPath: .spec.podName
        - name: Node
          type: string
          jsonPath: .spec.selectedNode
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: Attempts
          type: integer
          jsonPath: .status.failedAttempts
          description: Attempts that failed.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Reason
          type: string
          jsonPath: .status.reason
          priority: 1
      schema:
        openAPIV3Schema:
          description: 'A pod that is to be bound to a node with the given devices: a complete decision, which the binder
            carries out.'
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The decision, which is written as a whole.
              type: object
              required: [podName, selectedNode]
              # One field to the server: field by field it would keep, send and compare the names of all of them.
              x-kubernetes-map-type: atomic
              x-kubernetes-validations:
                - rule: self.podName == oldSelf.podName
                  message: podName cannot change
                  fieldPath: .podName
                - rule: '!has(oldSelf.podUID) || (has(self.podUID) && self.podUID == oldSelf.podUID)'
                  message: podUID cannot change once it is set
                  fieldPath: .podUID
              properties:
                podName:
                  description: The pod, in the namespace of this object.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                podUID:
                  description: 'Which pod of that name: another UID is another pod. Unset, any pod of the name is meant.'
                  type: string
                  maxLength: 128
                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                selectedNode:
                  description: The node that the pod is to be bound to.
                  type: string
                  maxLength: 253
                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                receivedResourceType:
                  description: The kind of share, as KAI names it. Regular means whole devices.
                  type: string
                  enum: ['', Regular, Fraction, MigInstance]
                receivedGPU:
                  description: How many GPUs the pod gets.
                  type: object
                  properties:
                    count:
                      description: Number of GPUs.
                      type: integer
                      minimum: 0
                    portion:
                      description: Part of each GPU as a decimal, for example "1.00" or "0.50".
                      type: string
                      maxLength: 16
                      pattern: ^[0-9]+(\.[0-9]+)?$
                selectedGPUGroups:
                  description: Groups of shared GPUs, for fractions only.
                  type: array
                  maxItems: 128
                  items: {type: string, maxLength: 253}
                selectedFractionalGpuGroups:
                  description: The same groups as KAI writes them since 0.18. Only KAI's binder reads either field.
                  type: array
                  maxItems: 128
                  items:
                    type: object
                    properties:
                      id:
                        description: The ID of the group.
                        type: string
                        maxLength: 253
                      computeSharingMode:
                        description: How the pods of the group share the compute of the GPU.
                        type: string
                        enum: [time-slicing, sm-sharing]
                resourceClaimAllocations:
                  description: The allocation of each claim of the pod.
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, allocation]
                    properties:
                      name:
                        description: Name of the entry in spec.resourceClaims of the pod.
                        type: string
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      claimUID:
                        description: 'Which claim was decided about: another UID is another claim. Unset, the one that the
                          pod names is meant.'
                        type: string
                        maxLength: 128
                        pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                      allocation:
                        description: An AllocationResult of resource.k8s.io/v1, as it is to become status.allocation of
                          the claim.
                        type: object
                        properties:
                          devices:
                            description: The devices and their configuration.
                            type: object
                            properties:
                              results:
                                description: The allocated devices.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  required: [request, driver, pool, device]
                                  properties:
                                    request:
                                      description: Name of the request, or <request>/<subrequest>.
                                      type: string
                                      maxLength: 127
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(/[a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                                    driver:
                                      description: The name of the DRA driver.
                                      type: string
                                      maxLength: 63
                                      pattern: ^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*$
                                    pool:
                                      description: The pool of the device.
                                      type: string
                                      maxLength: 253
                                      pattern: ^[A-Za-z0-9]([-A-Za-z0-9_./]*[A-Za-z0-9])?$
                                    device:
                                      description: The name of the device in its pool.
                                      type: string
                                      maxLength: 63
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                    shareID:
                                      description: Which share of a device that can be allocated several times.
                                      type: string
                                      pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$
                                    consumedCapacity:
                                      description: What this share takes of the device.
                                      type: object
                                      maxProperties: 32
                                      additionalProperties:
                                        anyOf:
                                          - {type: integer}
                                          - {type: string}
                                        x-kubernetes-int-or-string: true
                                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    adminAccess:
                                      description: Whether the device is allocated for administrative access, which does
                                        not use it up.
                                      type: boolean
                                    tolerations:
                                      description: Device taints that are tolerated.
                                      type: array
                                      maxItems: 16
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        properties:
                                          key:
                                            description: Empty means every key.
                                            type: string
                                            maxLength: 317
                                          operator:
                                            description: Exists tolerates every value, Equal only the given one.
                                            type: string
                                            default: Equal
                                            enum: [Equal, Exists]
                                          value:
                                            description: The value of the taint.
                                            type: string
                                            maxLength: 63
                                          effect:
                                            description: Empty means every effect.
                                            type: string
                                            enum: ['', None, NoSchedule, NoExecute]
                                          tolerationSeconds:
                                            description: How long a NoExecute taint is tolerated. For ever if omitted.
                                            type: integer
                                            format: int64
                                    bindingConditions:
                                      description: Conditions that must hold before the pod is bound.
                                      type: array
                                      maxItems: 4
                                      x-kubernetes-list-type: atomic
                                      items: {type: string, maxLength: 316}
                                    bindingFailureConditions:
                                      description: Conditions that mean the device cannot be had.
                                      type: array
                                      maxItems: 4
                                      x-kubernetes-list-type: atomic
                                      items: {type: string, maxLength: 316}
                                    skipNodeOperations:
                                      description: Operations that the kubelet leaves out for this device.
                                      type: array
                                      maxItems: 2
                                      x-kubernetes-list-type: set
                                      items:
                                        type: string
                                        enum: ['*', NodePrepareResources, NodeUnprepareResources]
                              config:
                                description: Configuration of classes and of the claim.
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  required: [source]
                                  properties:
                                    source:
                                      description: Whether it comes from the DeviceClass or from the claim.
                                      type: string
                                      enum: [FromClass, FromClaim]
                                    requests:
                                      description: None means all.
                                      type: array
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items: {type: string, maxLength: 127}
                                    opaque:
                                      description: Parameters that only the driver understands.
                                      type: object
                                      required: [driver, parameters]
                                      properties:
                                        driver:
                                          description: The name of the DRA driver.
                                          type: string
                                          maxLength: 63
                                          pattern: ^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*$
                                        parameters:
                                          description: The parameters.
                                          type: object
                                          x-kubernetes-preserve-unknown-fields: true
                          nodeSelector:
                            description: Where the devices can be reached; without it, everywhere.
                            type: object
                            required: [nodeSelectorTerms]
                            x-kubernetes-map-type: atomic
                            properties:
                              nodeSelectorTerms:
                                description: A node must match one of these terms.
                                type: array
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      description: Requirements on the node's labels.
                                      type: array
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required: [key, operator]
                                        properties:
                                          key:
                                            description: The label.
                                            type: string
                                          operator:
                                            description: How the label relates to the values.
                                            type: string
                                            enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          values:
                                            description: The values to compare with.
                                            type: array
                                            x-kubernetes-list-type: atomic
                                            items: {type: string}
                                    matchFields:
                                      description: Requirements on the node's fields.
                                      type: array
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required: [key, operator]
                                        properties:
                                          key:
                                            description: The field.
                                            type: string
                                          operator:
                                            description: How the field relates to the values.
                                            type: string
                                            enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          values:
                                            description: The values to compare with.
                                            type: array
                                            x-kubernetes-list-type: atomic
                                            items: {type: string}
                          allocationTimestamp:
                            description: When the devices were allocated.
                            type: string
                            format: date-time
                extendedResourceClaimAllocation:
                  description: The special claim of a pod with DRA-backed extended resources, which the binder creates.
                  type: object
                  required: [allocation, deviceRequests, containerMappings]
                  x-kubernetes-validations:
                    - rule: self.containerMappings.all(m, self.deviceRequests.exists(r, r.name == m.requestName))
                      message: every requestName must be the name of one of deviceRequests
                      fieldPath: .containerMappings
                    - rule: self.allocation.devices.results.all(d, self.deviceRequests.exists(r, d.request == r.name ||
                        d.request.startsWith(r.name + '/')))
                      message: every request must be the name of one of deviceRequests
                      fieldPath: .allocation.devices.results
                  properties:
                    allocation:
                      description: An AllocationResult of resource.k8s.io/v1, as it is to become status.allocation of the
                        claim.
                      type: object
                      required: [devices]
                      properties:
                        devices:
                          description: The devices and their configuration.
                          type: object
                          required: [results]
                          properties:
                            results:
                              description: The allocated devices.
                              type: array
                              minItems: 1
                              maxItems: 32
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                required: [request, driver, pool, device]
                                properties:
                                  request:
                                    description: Name of the request, or <request>/<subrequest>.
                                    type: string
                                    maxLength: 127
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(/[a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                                  driver:
                                    description: The name of the DRA driver.
                                    type: string
                                    maxLength: 63
                                    pattern: ^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*$
                                  pool:
                                    description: The pool of the device.
                                    type: string
                                    maxLength: 253
                                    pattern: ^[A-Za-z0-9]([-A-Za-z0-9_./]*[A-Za-z0-9])?$
                                  device:
                                    description: The name of the device in its pool.
                                    type: string
                                    maxLength: 63
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                  shareID:
                                    description: Which share of a device that can be allocated several times.
                                    type: string
                                    pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$
                                  consumedCapacity:
                                    description: What this share takes of the device.
                                    type: object
                                    maxProperties: 32
                                    additionalProperties:
                                      anyOf:
                                        - {type: integer}
                                        - {type: string}
                                      x-kubernetes-int-or-string: true
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                  adminAccess:
                                    description: Whether the device is allocated for administrative access, which does
                                      not use it up.
                                    type: boolean
                                  tolerations:
                                    description: Device taints that are tolerated.
                                    type: array
                                    maxItems: 16
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          description: Empty means every key.
                                          type: string
                                          maxLength: 317
                                        operator:
                                          description: Exists tolerates every value, Equal only the given one.
                                          type: string
                                          default: Equal
                                          enum: [Equal, Exists]
                                        value:
                                          description: The value of the taint.
                                          type: string
                                          maxLength: 63
                                        effect:
                                          description: Empty means every effect.
                                          type: string
                                          enum: ['', None, NoSchedule, NoExecute]
                                        tolerationSeconds:
                                          description: How long a NoExecute taint is tolerated. For ever if omitted.
                                          type: integer
                                          format: int64
                                  bindingConditions:
                                    description: Conditions that must hold before the pod is bound.
                                    type: array
                                    maxItems: 4
                                    x-kubernetes-list-type: atomic
                                    items: {type: string, maxLength: 316}
                                  bindingFailureConditions:
                                    description: Conditions that mean the device cannot be had.
                                    type: array
                                    maxItems: 4
                                    x-kubernetes-list-type: atomic
                                    items: {type: string, maxLength: 316}
                                  skipNodeOperations:
                                    description: Operations that the kubelet leaves out for this device.
                                    type: array
                                    maxItems: 2
                                    x-kubernetes-list-type: set
                                    items:
                                      type: string
                                      enum: ['*', NodePrepareResources, NodeUnprepareResources]
                            config:
                              description: Configuration of classes and of the claim.
                              type: array
                              maxItems: 64
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                required: [source]
                                properties:
                                  source:
                                    description: Whether it comes from the DeviceClass or from the claim.
                                    type: string
                                    enum: [FromClass, FromClaim]
                                  requests:
                                    description: None means all.
                                    type: array
                                    maxItems: 32
                                    x-kubernetes-list-type: atomic
                                    items: {type: string, maxLength: 127}
                                  opaque:
                                    description: Parameters that only the driver understands.
                                    type: object
                                    required: [driver, parameters]
                                    properties:
                                      driver:
                                        description: The name of the DRA driver.
                                        type: string
                                        maxLength: 63
                                        pattern: ^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*$
                                      parameters:
                                        description: The parameters.
                                        type: object
                                        x-kubernetes-preserve-unknown-fields: true
                        nodeSelector:
                          description: Where the devices can be reached; without it, everywhere.
                          type: object
                          required: [nodeSelectorTerms]
                          x-kubernetes-map-type: atomic
                          properties:
                            nodeSelectorTerms:
                              description: A node must match one of these terms.
                              type: array
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    description: Requirements on the node's labels.
                                    type: array
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key:
                                          description: The label.
                                          type: string
                                        operator:
                                          description: How the label relates to the values.
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                        values:
                                          description: The values to compare with.
                                          type: array
                                          x-kubernetes-list-type: atomic
                                          items: {type: string}
                                  matchFields:
                                    description: Requirements on the node's fields.
                                    type: array
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key:
                                          description: The field.
                                          type: string
                                        operator:
                                          description: How the field relates to the values.
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                        values:
                                          description: The values to compare with.
                                          type: array
                                          x-kubernetes-list-type: atomic
                                          items: {type: string}
                        allocationTimestamp:
                          description: When the devices were allocated.
                          type: string
                          format: date-time
                    deviceRequests:
                      description: What the claim is to ask for.
                      type: array
                      minItems: 1
                      maxItems: 32
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name]
                        x-kubernetes-validations:
                          - rule: has(self.exactly) != has(self.firstAvailable)
                            message: exactly one of exactly and firstAvailable is needed
                        properties:
                          name:
                            description: The name of the request.
                            type: string
                            maxLength: 63
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          exactly:
                            description: The one form that extended resources have.
                            type: object
                            required: [deviceClassName]
                            properties:
                              deviceClassName:
                                description: The DeviceClass of the devices.
                                type: string
                                maxLength: 253
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              selectors:
                                description: CEL expressions that a device must satisfy.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  required: [cel]
                                  properties:
                                    cel:
                                      description: A selector in CEL.
                                      type: object
                                      required: [expression]
                                      properties:
                                        expression:
                                          description: An expression that is true for the wanted devices.
                                          type: string
                                          maxLength: 10240
                              allocationMode:
                                description: ExactCount asks for count devices, All for all that match.
                                type: string
                                enum: [ExactCount, All]
                              count:
                                description: The number of devices.
                                type: integer
                                format: int64
                                minimum: 0
                              adminAccess:
                                description: Whether the request is for administrative access.
                                type: boolean
                              tolerations:
                                description: Device taints that are tolerated.
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  properties:
                                    key:
                                      description: Empty means every key.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: Exists tolerates every value, Equal only the given one.
                                      type: string
                                      default: Equal
                                      enum: [Equal, Exists]
                                    value:
                                      description: The value of the taint.
                                      type: string
                                      maxLength: 63
                                    effect:
                                      description: Empty means every effect.
                                      type: string
                                      enum: ['', None, NoSchedule, NoExecute]
                                    tolerationSeconds:
                                      description: How long a NoExecute taint is tolerated. For ever if omitted.
                                      type: integer
                                      format: int64
                              derivedAttributes:
                                description: Attributes that an expression gives to each device.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  required: [name, expression]
                                  properties:
                                    name:
                                      description: The name of the attribute.
                                      type: string
                                      maxLength: 317
                                    expression:
                                      description: The CEL expression that computes it.
                                      type: string
                                      maxLength: 10240
                              capacity:
                                description: What is wanted of a device that can be allocated several times.
                                type: object
                                properties:
                                  requests:
                                    description: By name of the capacity.
                                    type: object
                                    maxProperties: 32
                                    additionalProperties:
                                      anyOf:
                                        - {type: integer}
                                        - {type: string}
                                      x-kubernetes-int-or-string: true
                                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          firstAvailable:
                            description: Alternatives, the best first.
                            type: array
                            minItems: 1
                            maxItems: 8
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required: [name, deviceClassName]
                              properties:
                                name:
                                  description: The name of the alternative.
                                  type: string
                                  maxLength: 63
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                deviceClassName:
                                  description: The DeviceClass of the devices.
                                  type: string
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                selectors:
                                  description: CEL expressions that a device must satisfy.
                                  type: array
                                  maxItems: 32
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: object
                                    required: [cel]
                                    properties:
                                      cel:
                                        description: A selector in CEL.
                                        type: object
                                        required: [expression]
                                        properties:
                                          expression:
                                            description: An expression that is true for the wanted devices.
                                            type: string
                                            maxLength: 10240
                                allocationMode:
                                  description: ExactCount asks for count devices, All for all that match.
                                  type: string
                                  enum: [ExactCount, All]
                                count:
                                  description: The number of devices.
                                  type: integer
                                  format: int64
                                  minimum: 0
                                tolerations:
                                  description: Device taints that are tolerated.
                                  type: array
                                  maxItems: 16
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: object
                                    properties:
                                      key:
                                        description: Empty means every key.
                                        type: string
                                        maxLength: 317
                                      operator:
                                        description: Exists tolerates every value, Equal only the given one.
                                        type: string
                                        default: Equal
                                        enum: [Equal, Exists]
                                      value:
                                        description: The value of the taint.
                                        type: string
                                        maxLength: 63
                                      effect:
                                        description: Empty means every effect.
                                        type: string
                                        enum: ['', None, NoSchedule, NoExecute]
                                      tolerationSeconds:
                                        description: How long a NoExecute taint is tolerated. For ever if omitted.
                                        type: integer
                                        format: int64
                                derivedAttributes:
                                  description: Attributes that an expression gives to each device.
                                  type: array
                                  maxItems: 32
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: object
                                    required: [name, expression]
                                    properties:
                                      name:
                                        description: The name of the attribute.
                                        type: string
                                        maxLength: 317
                                      expression:
                                        description: The CEL expression that computes it.
                                        type: string
                                        maxLength: 10240
                                capacity:
                                  description: What is wanted of a device that can be allocated several times.
                                  type: object
                                  properties:
                                    requests:
                                      description: By name of the capacity.
                                      type: object
                                      maxProperties: 32
                                      additionalProperties:
                                        anyOf:
                                          - {type: integer}
                                          - {type: string}
                                        x-kubernetes-int-or-string: true
                                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    containerMappings:
                      description: Which request serves which extended resource of which container.
                      type: array
                      minItems: 1
                      maxItems: 512
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [containerName, resourceName, requestName]
                      items:
                        type: object
                        required: [containerName, resourceName, requestName]
                        properties:
                          containerName:
                            description: The container.
                            type: string
                            maxLength: 63
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          resourceName:
                            description: The extended resource that it asks for.
                            type: string
                            maxLength: 317
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?/[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                          requestName:
                            description: The entry of deviceRequests that serves it.
                            type: string
                            maxLength: 63
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                nodeAllocatableResourceClaimStatuses:
                  description: What the claims take of the node's own resources, as it is to become
                    status.nodeAllocatableResourceClaimStatuses of the pod. The special claim has no name yet.
                  type: array
                  maxItems: 512
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [resourceClaimName]
                    properties:
                      resourceClaimName:
                        description: The name of the ResourceClaim.
                        type: string
                        maxLength: 253
                      containers:
                        description: The containers that use the claim.
                        type: array
                        maxItems: 512
                        x-kubernetes-list-type: set
                        items: {type: string, maxLength: 63}
                      mapping:
                        description: How much of a resource of the node the devices are.
                        type: array
                        maxItems: 64
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys: [name]
                        items:
                          type: object
                          required: [name, quantity]
                          properties:
                            name:
                              description: The resource of the node, such as cpu.
                              type: string
                              maxLength: 317
                            quantity:
                              description: The amount.
                              anyOf:
                                - {type: integer}
                                - {type: string}
                              x-kubernetes-int-or-string: true
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      overhead:
                        description: How much of a resource of the node the use of the devices costs.
                        type: array
                        maxItems: 64
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys: [name]
                        items:
                          type: object
                          required: [name]
                          properties:
                            name:
                              description: The resource of the node, such as cpu.
                              type: string
                              maxLength: 317
                            perPod:
                              description: The amount for each pod.
                              anyOf:
                                - {type: integer}
                                - {type: string}
                              x-kubernetes-int-or-string: true
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            perContainer:
                              description: The amount for each container that uses the claim.
                              anyOf:
                                - {type: integer}
                                - {type: string}
                              x-kubernetes-int-or-string: true
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                volumeBindings:
                  description: How each unbound PersistentVolumeClaim of the pod gets its volume. Claims that are not listed
                    must be bound already.
                  type: array
                  maxItems: 1024
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [claimName]
                  items:
                    type: object
                    required: [claimName]
                    properties:
                      claimName:
                        description: The PersistentVolumeClaim, in the namespace of this object.
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      claimUID:
                        description: The UID of the claim that was decided about. Unset, any claim of the name is meant.
                        type: string
                        maxLength: 128
                        pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                      volumeName:
                        description: The existing PersistentVolume to bind. Unset, one is provisioned for the selected node.
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                predictedNUMAZones:
                  description: Guess of the NUMA zones that the pod will use; informative.
                  type: array
                  maxItems: 128
                  items:
                    type: object
                    required: [zone, amount]
                    properties:
                      zone:
                        description: The name of the zone.
                        type: string
                        maxLength: 253
                      amount:
                        description: By name of the resource.
                        type: object
                        maxProperties: 32
                        additionalProperties:
                          anyOf:
                            - {type: integer}
                            - {type: string}
                          x-kubernetes-int-or-string: true
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                predictedNUMAMemoryGroups:
                  description: Guess of the pod's groups in kubelet's memory manager. Only KAI writes and reads it.
                  type: array
                  maxItems: 128
                  items:
                    type: object
                    required: [memoryNodes, amount]
                    properties:
                      memoryNodes:
                        description: The names of the group's NUMA zones.
                        type: array
                        maxItems: 128
                        items: {type: string, maxLength: 253}
                      amount:
                        description: By name of the resource.
                        type: object
                        maxProperties: 32
                        additionalProperties:
                          anyOf:
                            - {type: integer}
                            - {type: string}
                          x-kubernetes-int-or-string: true
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                backoffLimit:
                  description: How often the binder tries again before it gives up.
                  type: integer
                  format: int32
                  minimum: 0
                promise:
                  description: >-
                    If set, the pod is only nominated to the node and devices. The binder evicts the victims and binds
                    nothing. When they are gone, the scheduler replaces the decision by one without this field.
                  type: object
                  required: [reason]
                  properties:
                    reason:
                      description: Why the victims are evicted.
                      type: string
                      enum: [Preempt, Reclaim, Consolidate, Overrun, Idle]
                    victims:
                      description: The pods that are evicted first.
                      type: array
                      items:
                        type: object
                        required: [namespace, name, uid]
                        properties:
                          namespace:
                            description: The namespace of the pod.
                            type: string
                          name:
                            description: The name of the pod.
                            type: string
                          uid:
                            description: The UID of the pod. Another pod of that name is not evicted.
                            type: string
                          reason:
                            description: Why this pod is evicted, if that differs from spec.promise.reason.
                            type: string
                            enum: [Consolidate, Overrun, Idle]
                          detail:
                            description: The cause that the pod's owner is told, such as Borrowed or MissingNodes.
                            type: string
                          violatesBudget:
                            description: The pod is deleted even if a PodDisruptionBudget forbids its eviction.
                            type: boolean
                          borrowed:
                            description: The same, because the pod has borrowed GPUs that a job within its quota needs.
                            type: boolean
                    victimClaims:
                      description: The ResourceClaims of the victims, as namespace/name.
                      type: array
                      items:
                        type: string
                    awaited:
                      description: >-
                        The UIDs of further pods that must end first. They are terminating, victims of another
                        BindRequest, or replicas that are moved later.
                      type: array
                      items:
                        type: string
                    destinations:
                      description: The nodes on which the replacements of moved pods fit.
                      type: array
                      items:
                        type: string
                    missingNodes:
                      description: The nodes because of which the victims with the detail MissingNodes are evicted.
                      type: array
                      items:
                        type: string
                    spareFor:
                      description: >-
                        Only earlier releases write it. The binder deletes such a request, and evicts nobody.
                      type: string
                    firm:
                      description: >-
                        Whether the pod stays nominated even if it has evicted nobody, because it was moved or waits for
                        the victims of another job. Otherwise the first waiting job gets those resources once they are free.
                      type: boolean
                    expires:
                      description: When the scheduler stops waiting for the victims.
                      type: string
                      format: date-time
                gang:
                  description: The BindRequests of the namespace that have this id are carried out together, or not at all.
                  type: object
                  required: [id, size]
                  properties:
                    id:
                      description: New with each decision.
                      type: string
                      minLength: 1
                      maxLength: 253
                    size:
                      description: How many BindRequests have this id.
                      type: integer
                      format: int32
                      minimum: 1
                    after:
                      description: The name of a pod that has to be bound first.
                      type: string
                      maxLength: 253
                groupClaims:
                  description: Claims that are reserved for the pod's PodGroup (scheduling.k8s.io) instead of the pod.
                  type: object
                  required: [name, uid]
                  properties:
                    name:
                      description: The name of the PodGroup.
                      type: string
                    uid:
                      description: The UID of the PodGroup.
                      type: string
                    claims:
                      description: The names of the ResourceClaims.
                      type: array
                      items:
                        type: string
                decision:
                  description: How many decisions about the pod came before this one, so that one which repeats the last is
                    a new one nevertheless.
                  type: integer
                  format: int32
                  minimum: 0
            status:
              description: How far the binder got.
              type: object
              properties:
                phase:
                  description: Counts only for the generation that was observed. Pending waits for devices, volumes or
                    victims, Prepared for the other members of the gang.
                  type: string
                  enum: ['', Pending, Prepared, Succeeded, Failed]
                reason:
                  description: Why the last attempt failed, or what a pending one waits for.
                  type: string
                failedAttempts:
                  description: Attempts that failed so far.
                  type: integer
                  format: int32
                  minimum: 0
                observedGeneration:
                  description: The generation that phase and reason are about.
                  type: integer
                  format: int64
                  minimum: 0
                lastAttemptTime:
                  description: When the last attempt ended, or when a pending one began to wait.
                  type: string
                  format: date-time
