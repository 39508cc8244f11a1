apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: queueviews.dra-scheduler.dev
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: dra-scheduler.dev
  scope: Namespaced
  names:
    kind: QueueView
    listKind: QueueViewList
    plural: queueviews
    singular: queueview
    categories: [dra-scheduler]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - {name: First Queue, type: string, jsonPath: ".status.queues[0].name"}
        - {name: Quota, type: string, jsonPath: ".status.queues[0].quota"}
        - {name: Allocated, type: string, jsonPath: ".status.queues[0].allocated"}
        - {name: Waiting, type: integer, jsonPath: ".status.queues[0].waiting"}
      schema:
        openAPIV3Schema:
          description: >-
            The queues of one namespace and the positions of its waiting jobs, for users who may read nothing else. The
            scheduler of each shard keeps one wherever jobs wait, use devices or have lately used GPUs. No decision
            depends on it.
          type: object
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            status:
              description: What the scheduler last found.
              type: object
              properties:
                settings:
                  description: The settings that decisions depend on, as a JSON object of variables.
                  type: string
                maintenance:
                  description: The maintenance windows that running jobs of the namespace are not known to end before.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [at]
                    properties:
                      at:
                        description: When it begins.
                        type: string
                        format: date-time
                      until:
                        description: When it ends. Omitted if that is open.
                        type: string
                        format: date-time
                      nodes:
                        description: Those of its nodes on which such jobs run.
                        type: array
                        items: {type: string}
                      jobs:
                        description: The jobs. All windows together name at most 1,000.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          type: object
                          required: [kind, name]
                          properties:
                            kind:
                              description: Pod, or the kind of a group.
                              type: string
                            name:
                              description: The name of the pod or group.
                              type: string
                hours:
                  description: >-
                    The namespace's part of the DailyUsages of today and the 62 days before. It is not rewritten while
                    the same GPUs stay in use, so count on with the devices of the last day.
                  type: object
                  properties:
                    since:
                      description: The time from which it has all days with hours.
                      type: string
                      format: date-time
                    days:
                      description: The days, in order.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        properties:
                          since:
                            description: When counting began.
                            type: string
                            format: date-time
                          until:
                            description: The time up to which is counted.
                            type: string
                            format: date-time
                          gapSeconds:
                            description: The time of long gaps in counting. Only pods that ran through a gap count for it.
                            type: integer
                            minimum: 0
                          isSplit:
                            description: Whether the borrowed time is known for the whole day.
                            type: boolean
                          entries:
                            description: The totals by queue and model.
                            type: array
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              properties:
                                queue:
                                  description: The queue that was charged.
                                  type: string
                                model:
                                  description: The GPU model.
                                  type: string
                                deviceSeconds:
                                  description: GPUs times seconds, between since and until.
                                  type: number
                                  minimum: 0
                                devices:
                                  description: The GPUs in use at the time until.
                                  type: number
                                  minimum: 0
                                borrowedSeconds:
                                  description: The part of deviceSeconds that was above the queue's quota.
                                  type: number
                                  minimum: 0
                                borrowedDevices:
                                  description: The part of devices that was above the queue's quota.
                                  type: number
                                  minimum: 0
                gpuResources:
                  description: The extended resources that count as GPUs only by the DeviceClass that serves them.
                  type: array
                  items: {type: string}
                queues:
                  description: The queues that the namespace uses. Their figures count all namespaces.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        description: The queue's name, empty in a cluster without Queues.
                        type: string
                      quota:
                        description: Its quota of GPUs.
                        type: string
                      limit:
                        description: Its limit of GPUs.
                        type: string
                      fairShare:
                        description: Its fair share of GPUs.
                        type: string
                      allocated:
                        description: The GPUs that it uses.
                        type: string
                      deviceResources:
                        description: The same figures for each model or other device resource with a quota or limit.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          type: object
                          required: [name]
                          properties:
                            name: {description: The resource's name in the Queues., type: string}
                            quota: {description: The queue's quota of it., type: string}
                            limit: {description: The queue's limit of it., type: string}
                            fairShare: {description: The queue's fair share of it., type: string}
                            allocated: {description: How many the queue uses., type: string}
                      borrowing:
                        description: What it or an ancestor uses above a quota, if others can reclaim that from it.
                        type: string
                      replicasBorrow:
                        description: Whether a service below the same top queue has replicas that no quota protects.
                        type: boolean
                      reclaimMinRuntime:
                        description: For how many seconds after its start a job cannot be reclaimed by any other queue.
                        type: integer
                      preemptMinRuntime:
                        description: >-
                          For how many seconds after its start a job cannot be preempted within its own queue.
                        type: integer
                      maxIdleTime:
                        description: After how many seconds a job with idle GPUs can be evicted for a waiting one.
                        type: integer
                      waiting:
                        description: How many jobs wait in it.
                        type: integer
                      unlistedFrom:
                        description: The position of the namespace's first job that is not among the listed ones.
                        type: integer
                jobs:
                  description: The namespace's first 1,000 waiting jobs.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [kind, name, position]
                    properties:
                      kind:
                        description: Pod, or the kind of a group.
                        type: string
                      name:
                        description: The name of the pod or group.
                        type: string
                      position:
                        description: Its position in its queue, counted from 1.
                        type: integer
                      expectedStart:
                        description: When it is expected to start. Omitted if unknown.
                        type: string
                        format: date-time
                      reservedNodes:
                        description: The first five nodes that it has reserved.
                        type: array
                        items: {type: string}
                      isBeyondForecast:
                        description: >-
                          Whether it has no expected start because too many jobs may start before it to estimate one.
                        type: boolean
                      notBefore:
                        description: >-
                          For such a job, the time up to which it is not expected to start, if that is known.
                        type: string
                        format: date-time
                      tooLarge:
                        description: Only earlier releases write it. The condition of its pods says it.
                        type: string
                      excess:
                        description: Only earlier releases write it. The condition of its pods says it.
                        type: string
                      aboveQuota:
                        description: The quota that has no room for it. Only the first 100 jobs are checked.
                        type: string
