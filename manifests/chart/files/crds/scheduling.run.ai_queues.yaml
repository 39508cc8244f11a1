# Where KAI Scheduler is installed, keep its definition and skip this file: see docs/use/migrating.md.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: queues.scheduling.run.ai
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: scheduling.run.ai
  scope: Cluster
  names:
    kind: Queue
    listKind: QueueList
    plural: queues
    singular: queue
    categories: [dra-scheduler]
  versions:
    - name: v2
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Parent, type: string, jsonPath: .spec.parentQueue}
        - {name: Priority, type: integer, jsonPath: .spec.priority}
        - {name: GPU-Quota, type: string, jsonPath: .status.gpus.quota}
        - {name: GPU-Limit, type: string, jsonPath: .status.gpus.limit}
        - {name: Model-Quotas, type: string, jsonPath: .status.gpus.models}
        - {name: Fair-Share, type: string, jsonPath: .status.gpus.fairShare}
        - {name: Allocated, type: string, jsonPath: .status.gpus.allocated}
        - {name: Requested, type: string, jsonPath: .status.gpus.requested}
        - {name: Stop-Policy, type: string, jsonPath: .spec.stopPolicy}
        - {name: Valid, type: string, jsonPath: '.status.conditions[?(@.type=="Valid")].status'}
        - {name: Waiting-Within-Quota, type: string, jsonPath: '.status.conditions[?(@.type=="WaitingWithinQuota")].reason'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Children, type: string, jsonPath: .status.childQueues, priority: 1}
        - {name: DisplayName, type: string, jsonPath: .spec.displayName, priority: 1}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Valid")].message', priority: 1}
      schema:
        openAPIV3Schema:
          description: >-
            A tenant's part of the cluster. Pods name their queue in the label kai.scheduler/queue, or get it from their
            namespace's label dra-scheduler.dev/queue.
          type: object
          x-kubernetes-validations:
            - rule: '!has(self.spec) || !has(self.spec.parentQueue) || self.spec.parentQueue != self.metadata.name'
              message: a queue cannot be its own parent
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The quotas and policies of the queue.
              type: object
              properties:
                displayName:
                  description: A name for people. It has no effect.
                  type: string
                parentQueue:
                  description: The queue whose share this one divides with its siblings.
                  type: string
                  maxLength: 253
                priority:
                  description: Siblings of higher priority get what the quotas leave first. 100 if omitted.
                  type: integer
                preemptMinRuntime:
                  description: >-
                    For how long after its start a job cannot be preempted by jobs of its own queue, such as 10m.
                    Inherited if omitted.
                  type: string
                  pattern: &duration '^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|ms|s|m|h))+)$'
                reclaimMinRuntime:
                  description: >-
                    For how long after its start a job cannot be reclaimed by this queue's siblings, such as 10m.
                    Inherited if omitted.
                  type: string
                  pattern: *duration
                consolidationMinRuntime:
                  description: >-
                    How long after its start a pod is not moved, and keeps its node from being consolidated. For moves it
                    replaces the other two minimum runtimes, also if it is 0s. Inherited if omitted.
                  type: string
                  pattern: *duration
                stopPolicy:
                  description: Hold starts no new job here or in the queues below. HoldAndDrain also evicts what runs.
                  type: string
                  enum: [None, Hold, HoldAndDrain]
                fairSharing:
                  description: Among jobs of one priority, those of the user with the least use go first. Inherited if omitted.
                  type: object
                  required: [by]
                  x-kubernetes-validations:
                    - rule: (self.by == 'Label') == has(self.label)
                      message: 'must be {by: Namespace} or {by: Label, label: KEY}'
                  properties:
                    by:
                      description: Whether a user is a namespace or the value of a pod label.
                      type: string
                      enum: [Namespace, Label]
                    label:
                      description: The key of the pods' label that names the user.
                      type: string
                      maxLength: 317
                      pattern: '^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'
                defaultRunTime:
                  description: The run time of a job that declares none, such as 4h. Inherited if omitted.
                  type: string
                  maxLength: 32
                  x-kubernetes-validations: &runTime
                    - rule: self.matches('^([0-9]+([.][0-9]+)?[smh])+$') && duration(self) >= duration('1s')
                      message: must be a duration of at least 1s in h, m and s, such as 90m or 48h
                maxRunTime:
                  description: The longest run time of a job here or in the queues below, such as 48h.
                  type: string
                  maxLength: 32
                  x-kubernetes-validations: *runTime
                maxIdleTime:
                  description: >-
                    After its GPUs have been idle for so long, such as 2h, a job here or in the queues below is evicted
                    if a waiting job can start in its place.
                  type: string
                  maxLength: 32
                  x-kubernetes-validations: *runTime
                resources:
                  description: The quotas of GPUs, CPU and memory. If omitted, the queue has no quota, no limit and a
                    weight of 1.
                  type: object
                  properties:
                    gpu:
                      description: In devices. If omitted, the queue gets no GPUs, unless it has a quota of a model.
                      type: object
                      properties: &terms
                        quota:
                          description: The guaranteed amount. -1 is unlimited; 0 if omitted.
                          type: number
                          x-kubernetes-validations: &amount
                            - rule: double(self) == -1.0 || double(self) >= 0.0
                              message: must be -1 (unlimited) or at least 0
                        limit:
                          description: >-
                            The most that the queue may use. -1 is unlimited. If omitted, it is unlimited, unless the
                            quota is 0, in which case it is 0 too.
                          type: number
                          x-kubernetes-validations: *amount
                        overQuotaWeight:
                          description: >-
                            The queue's weight when what the quotas leave is divided. If omitted it is 1, or 0 where a
                            sibling other than default-queue sets a weight above 0.
                          type: number
                          minimum: 0
                    cpu:
                      description: In millicores. Unrestricted if omitted.
                      type: object
                      properties: *terms
                    memory:
                      description: In units of 1,000,000 bytes. Unrestricted if omitted.
                      type: object
                      properties: *terms
                deviceResources:
                  description: Quotas of other devices, or of some of the GPUs, in devices.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    x-kubernetes-validations:
                      - rule: "!(self.name in ['cpu', 'memory', 'gpu'])"
                        message: cpu, memory and gpu belong in spec.resources
                      - rule: has(self.deviceClasses) || !(has(self.capacity) || has(self.counter))
                        message: capacity and counter need deviceClasses
                    properties:
                      name:
                        description: The name of the resource. It means the same in all queues.
                        type: string
                        minLength: 1
                        maxLength: 253
                      deviceClasses:
                        description: The DeviceClasses that count. May be omitted if another queue lists them.
                        type: array
                        minItems: 1
                        maxItems: 32
                        items: {type: string, minLength: 1, maxLength: 253}
                      nodeSelector:
                        description: Only devices on nodes with these labels count. Without deviceClasses, those of gpu.
                        type: object
                        minProperties: 1
                        maxProperties: 32
                        additionalProperties: {type: string, maxLength: 63}
                      selectors:
                        description: Only DRA devices that all of these select count. Without deviceClasses, those of gpu.
                        type: array
                        minItems: 1
                        maxItems: 32
                        items:
                          type: object
                          required: [cel]
                          properties:
                            cel:
                              description: A CEL expression, as in a DeviceClass.
                              type: object
                              required: [expression]
                              properties:
                                expression:
                                  description: An expression that is true for the wanted devices.
                                  type: string
                                  minLength: 1
                                  maxLength: 10240
                      capacity:
                        description: A share of a device counts the part of this capacity that it consumes.
                        type: string
                      counter:
                        description: A partition counts the part of this shared counter that it consumes.
                        type: string
                      quota:
                        description: The guaranteed amount. -1 is unlimited; 0 if omitted.
                        type: number
                        x-kubernetes-validations: *amount
                      limit:
                        description: The most that the queue may use. Unlimited if it is -1 or omitted.
                        type: number
                        x-kubernetes-validations: *amount
                      overQuotaWeight:
                        description: The queue's weight when what the quotas leave is divided.
                        type: number
                        default: 1
                        minimum: 0
            status:
              description: Figures include the queue's descendants. They are quantities of cores, bytes and devices.
              type: object
              properties:
                childQueues:
                  description: The queues that name this one as their parent.
                  type: array
                  items: {type: string}
                allocated:
                  description: What the queue is charged for.
                  type: object
                  additionalProperties: &quantity
                    x-kubernetes-int-or-string: true
                    anyOf: [{type: integer}, {type: string}]
                    pattern: '^[+-]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$'
                allocatedNonPreemptible:
                  description: The part of the allocation that may not be evicted.
                  type: object
                  additionalProperties: *quantity
                requested:
                  description: The allocation plus what pending pods ask for.
                  type: object
                  additionalProperties: *quantity
                fairShare:
                  description: >-
                    The quota plus the queue's part of what others leave idle. The queue may reclaim up to this amount.
                  type: object
                  additionalProperties: *quantity
                gpus:
                  description: The figures for GPUs as rounded decimals, for people. Programs read the quantities.
                  type: object
                  properties:
                    quota:
                      description: The quota in force, which may follow from the quotas by model.
                      type: string
                    limit:
                      description: The limit in force.
                      type: string
                    models:
                      description: The quotas by model, such as a100=4,h100=8.
                      type: string
                    fairShare:
                      description: The fair share.
                      type: string
                    allocated:
                      description: What the queue is charged for.
                      type: string
                    requested:
                      description: The allocation plus what pending pods ask for.
                      type: string
                    setting:
                      description: >-
                        The scheduler's DRA_GPU, unless that is the default. The dra command counts GPUs by it.
                      type: string
                users:
                  description: >-
                    With fairSharing, the recent usage of each user of this queue, without that in its children.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    lastUpdateTime:
                      description: The time to which the averages are decayed.
                      type: string
                      format: date-time
                    average:
                      description: A decaying average by user and resource.
                      type: object
                      additionalProperties:
                        type: object
                        additionalProperties: {type: number, minimum: 0}
                withinQuota:
                  description: While the condition WaitingWithinQuota is true, its message in fields.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    job:
                      description: The job that waits.
                      type: string
                    detail:
                      description: Who or what is in its way, for people.
                      type: string
                    case:
                      description: One word that narrows the condition's reason down, if any does.
                      type: string
                    pods:
                      description: The first pods in its way, as NAMESPACE/NAME.
                      type: array
                      items: {type: string}
                    protectedUntil:
                      description: When those pods lose their minimum runtime or back-off.
                      type: string
                      format: date-time
                conditions:
                  description: Valid, Orphan, OverQuota, and while it is true, WaitingWithinQuota.
                  type: array
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type:
                        description: What the condition is about.
                        type: string
                      status:
                        description: True, False or Unknown.
                        type: string
                      reason:
                        description: The cause, as one word for programs.
                        type: string
                      message:
                        description: The cause, as a sentence for people.
                        type: string
                      lastProbeTime:
                        description: When the condition was last checked.
                        type: string
                        format: date-time
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
