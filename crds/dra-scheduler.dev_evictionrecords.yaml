apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: evictionrecords.dra-scheduler.dev
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: dra-scheduler.dev
  scope: Namespaced
  names:
    kind: EvictionRecord
    listKind: EvictionRecordList
    plural: evictionrecords
    singular: evictionrecord
    categories: [dra-scheduler]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - {name: Kind, type: string, jsonPath: .spec.job.kind}
        - {name: Job, type: string, jsonPath: .spec.job.name}
        - {name: Evicted, type: date, jsonPath: ".status.history[0].until"}
        - {name: Reason, type: string, jsonPath: ".status.history[0].reason"}
        - {name: For, type: string, jsonPath: ".status.history[0].madeRoomFor"}
        - {name: Message, type: string, priority: 1, jsonPath: ".status.history[0].message"}
        - {name: Spared Until, type: string, jsonPath: .spec.sparedUntil}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: >-
            The evictions of one job. The scheduler writes it. Deleting it ends the job's back-offs, and erases its
            history.
          type: object
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The job, and the facts about its recent evictions that later decisions depend on.
              type: object
              properties:
                job:
                  description: The group, else the controller of the pods, else the pod. A history is kept for the topmost controller.
                  type: object
                  properties:
                    apiVersion:
                      description: Its API version.
                      type: string
                    kind:
                      description: Its kind.
                      type: string
                    name:
                      description: Its name.
                      type: string
                    uid:
                      description: Its UID.
                      type: string
                evictions:
                  description: When the job was evicted in what may be a loop, within an hour of the last time.
                  type: array
                  items: {type: string, format: date-time}
                pauses:
                  description: How many times in a row the eviction back-off has protected the job.
                  type: integer
                  minimum: 0
                sparedSince:
                  description: The eviction back-off protects the pods that have started since this time.
                  type: string
                  format: date-time
                sparedUntil:
                  description: When the eviction back-off ends.
                  type: string
                  format: date-time
                isLimited:
                  description: >-
                    If true, the back-off protects the job only from those in evictedFor that have isInTurn. That is the
                    case if each eviction let another job start.
                  type: boolean
                setback:
                  description: >-
                    A move has cost the job over an hour of work, so it is not moved again merely because another job
                    has waited long.
                  type: object
                  properties:
                    since:
                      description: This applies to the pods that were created from this time on.
                      type: string
                      format: date-time
                    until:
                      description: When it ends.
                      type: string
                      format: date-time
                loneStart:
                  description: The gang's leader has started ahead of its later pods, or was evicted because they got no nodes.
                  type: object
                  properties:
                    failures:
                      description: How often in a row it was evicted.
                      type: integer
                    leaders:
                      description: The UIDs of pods that started ahead of the rest of their own subgroup. Other pods there may be working alone.
                      type: array
                      items:
                        type: string
                    retryAt:
                      description: Until this time, the leader starts only if its whole gang fits.
                      type: string
                      format: date-time
                overrun:
                  description: The job has exceeded its queue's maxRunTime. No record is created for that alone.
                  type: object
                  properties:
                    uid:
                      description: The UID of the job that has exceeded it.
                      type: string
                    time:
                      description: When an Event last reported that.
                      type: string
                      format: date-time
                    hasYielded:
                      description: Whether it was evicted for that. Such a job evicts no other.
                      type: boolean
                idle:
                  description: >-
                    The job's GPUs have been idle for half of its queue's maxIdleTime, or for longer. No record is
                    created for that alone.
                  type: object
                  properties:
                    uid:
                      description: The UID of the idle job.
                      type: string
                    time:
                      description: When an Event last reported that, or it was evicted.
                      type: string
                      format: date-time
                    hasYielded:
                      description: Whether it was evicted for that. Its new pods evict nobody.
                      type: boolean
                    since:
                      description: When it was first chosen for such an eviction.
                      type: string
                      format: date-time
                evictedFor:
                  description: The last jobs that this one was evicted for.
                  type: array
                  items:
                    type: object
                    properties:
                      record:
                        description: The namespace and name of that job's EvictionRecord, which may be stored in that of its workload. For another namespace, a hash of them.
                        type: string
                      time:
                        description: When the job was evicted for that one.
                        type: string
                        format: date-time
                      isInTurn:
                        description: Whether that job had been evicted for this one before.
                        type: boolean
                awaitedStart:
                  description: An eviction that is added to evictions unless the job that it is for starts.
                  type: object
                  properties:
                    beneficiary:
                      description: That job, as in evictedFor.
                      type: object
                      properties:
                        record:
                          description: The namespace and name of that job's EvictionRecord, which may be stored in that of its workload. For another namespace, a hash of them.
                          type: string
                        time:
                          description: When the job was evicted for that one.
                          type: string
                          format: date-time
                        isInTurn:
                          description: Whether that job had been evicted for this one before.
                          type: boolean
                    pods:
                      description: The namespace and name of some of its pods, or their UIDs if they are in another namespace.
                      type: array
                      items: {type: string}
                    hasBegun:
                      description: Whether one of the evicted pods has terminated.
                      type: boolean
                underWay:
                  description: An eviction that is decided and not complete.
                  type: object
                  properties:
                    time:
                      description: When it was decided.
                      type: string
                      format: date-time
                    units:
                      description: >-
                        The UIDs of pods that are evicted together. Once one of them is evicted, the others follow.
                      type: array
                      items:
                        type: array
                        items: {type: string}
                    counts:
                      description: Whether it is still to be added to evictions.
                      type: boolean
                readiness:
                  description: >-
                    Whether a gang has been ready, or else how often it was evicted for not getting ready. See
                    DRA_READY_SECONDS.
                  type: object
                  properties:
                    kind:
                      description: The kind of the gang.
                      type: string
                    name:
                      description: The name of the gang.
                      type: string
                    uid:
                      description: The UID of the gang.
                      type: string
                    wasReady:
                      description: Whether the gang has been ready once. It is then never evicted for not being ready.
                      type: boolean
                    failures:
                      description: How many times the gang was evicted for not getting ready.
                      type: integer
                      minimum: 0
                    freedAt:
                      description: When it was last evicted for that.
                      type: string
                      format: date-time
                    message:
                      description: The message of that eviction.
                      type: string
                    retryAt:
                      description: When its back-off ends. Absent afterwards.
                      type: string
                      format: date-time
                    nodes:
                      description: The nodes that it avoids.
                      type: array
                      items: {type: string}
                    avoidedUntil:
                      description: When it may use these nodes again.
                      type: string
                      format: date-time
                revision:
                  description: Grows with each change, so that the scheduler can tell an older state from its own.
                  type: integer
                  format: int64
                  minimum: 0
            status:
              description: Why the job was evicted. No decision depends on it.
              type: object
              properties:
                history:
                  description: The last 10 evictions of the last 10 days, the last one first.
                  type: array
                  items:
                    type: object
                    properties:
                      time:
                        description: When the first pod was evicted.
                        type: string
                        format: date-time
                      until:
                        description: When the last pod was evicted.
                        type: string
                        format: date-time
                      reason:
                        description: The cause in a word, such as Reclaim, Preempt or NodeDrained.
                        type: string
                      message:
                        description: The cause in a sentence.
                        type: string
                      madeRoomFor:
                        description: The kind, namespace and name of the workload for which the job was evicted. One of another namespace has its UID and queue instead.
                        type: string
                      preemptor:
                        description: The namespace and name of a pod of that workload, or its UID if it is in another namespace.
                        type: string
                      pods:
                        description: The first 16 of the evicted pods.
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              description: Its name.
                              type: string
                            uid:
                              description: Its UID.
                              type: string
                            node:
                              description: The node that it ran on.
                              type: string
                            owner:
                              description: The kind and name of its controller.
                              type: string
                            group:
                              description: The PodGroup that it named.
                              type: string
                      hasMorePods:
                        description: Whether further pods were evicted.
                        type: boolean
                      resumedAt:
                        description: When a pod of the job next got a node. Absent until then.
                        type: string
                        format: date-time
