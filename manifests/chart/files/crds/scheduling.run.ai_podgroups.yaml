# Where KAI Scheduler is installed, keep its definition and skip this file: see docs/use/migrating.md.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: podgroups.scheduling.run.ai
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: scheduling.run.ai
  scope: Namespaced
  names:
    kind: PodGroup
    listKind: PodGroupList
    plural: podgroups
    singular: podgroup
    shortNames: [pg]
    categories: [dra-scheduler]
  versions:
    - name: v2alpha2
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Queue, type: string, jsonPath: .spec.queue}
        - {name: Min-Members, type: integer, jsonPath: .spec.minMember}
        - {name: Min-Subgroups, type: integer, jsonPath: .spec.minSubGroup}
        - {name: Status, type: string, jsonPath: '.status.conditions[?(@.type=="Scheduled")].reason'}
        - {name: Fault, type: string, jsonPath: '.status.conditions[?(@.type=="DeviceFault")].reason'}
        - {name: Position, type: integer, jsonPath: .status.line.position}
        - {name: Expected-Start, type: string, jsonPath: .status.line.expectedStart}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Priority-Class, type: string, jsonPath: .spec.priorityClassName, priority: 1}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Scheduled")].message', priority: 1}
      schema:
        openAPIV3Schema:
          description: Pods that start together. They join by their owner or by the annotation pod-group-name.
          type: object
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The minimum, queue and placement of the group.
              type: object
              x-kubernetes-validations:
                - &one-minimum
                  rule: '!(has(self.minMember) && has(self.minSubGroup))'
                  message: minMember and minSubGroup exclude each other
              properties:
                minMember: &min-member
                  description: No pod starts unless this many can. 1 if omitted; ignored where there are subgroups.
                  type: integer
                  format: int32
                  minimum: 0
                minSubGroup: &min-subgroup
                  description: How many direct subgroups must reach their minimum. All if omitted.
                  type: integer
                  format: int32
                  minimum: 0
                queue:
                  description: The Queue that is charged. If omitted, that of the namespace, or else default-queue.
                  type: string
                priorityClassName:
                  description: If omitted or unknown, the group has the highest priority of its pods.
                  type: string
                preemptibility:
                  description: If omitted, a group is preemptible below priority 100. A semi-preemptible one keeps its minimum.
                  type: string
                  enum: [preemptible, non-preemptible, semi-preemptible]
                topologyConstraint: &constraint
                  description: Keeps the pods close together. A level is a node label of the Topology, or its alias.
                  type: object
                  properties:
                    topology:
                      description: The name of a Topology.
                      type: string
                    requiredTopologyLevel:
                      description: All pods run in one domain of this level.
                      type: string
                    preferredTopologyLevel:
                      description: All pods run in one domain of this level if they fit into one.
                      type: string
                subGroups:
                  description: A tree of parts. A pod names its leaf in the label kai.scheduler/subgroup-name.
                  type: array
                  maxItems: 16384
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    # Otherwise managedFields lists every field of every subgroup, which each write of the status compares.
                    x-kubernetes-map-type: atomic
                    x-kubernetes-validations:
                      - *one-minimum
                      - rule: '!has(self.parent) || self.parent != self.name'
                        message: a subgroup cannot be its own parent
                    properties:
                      name:
                        description: The name of the subgroup.
                        type: string
                        maxLength: 253
                        pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'
                      parent:
                        description: The subgroup that this one is part of.
                        type: string
                        maxLength: 253
                      minMember: *min-member
                      minSubGroup: *min-subgroup
                      topologyConstraint: *constraint
                preemptionDelay:
                  description: How long the group waits before it may evict others, such as 5m.
                  type: string
                  pattern: '^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|ms|s|m|h))+)$'
                stalenessGracePeriod:
                  description: How long the group may run below its minimum before it is evicted. Negative is for ever.
                  type: string
                  pattern: '^-?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|ms|s|m|h))+)$'
                safeToDisrupt:
                  description: If false, its pods are not moved, and their nodes not consolidated. They can still be preempted.
                  type: boolean
                markUnschedulable:
                  description: If false, refused pods do not get the reason Unschedulable, to which autoscalers react.
                  type: boolean
                schedulingBackoff:
                  description: Accepted for KAI's sake. A group is tried again whenever a change could help it.
                  type: integer
                  format: int32
                  enum: [-1, 1]
            status:
              description: Whether the group runs, and why not.
              type: object
              properties:
                conditions:
                  description: Scheduled, InLine while it waits, and Stale while the group or a subgroup runs below its minimum.
                  type: array
                  items:
                    type: object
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
                      transitionID:
                        description: KAI's counter of the changes of conditions.
                        type: string
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                schedulingConditions:
                  description: Why the group waits, in the form that tools for KAI read.
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        description: What the condition is about.
                        type: string
                      status:
                        description: True, False or Unknown.
                        type: string
                      nodePool:
                        description: The node pool, in the sense of KAI, in which the group was tried.
                        type: string
                      reason:
                        description: The cause, as one word for programs.
                        type: string
                      message:
                        description: The cause, as a sentence for people.
                        type: string
                      transitionID:
                        description: KAI's counter of the changes of conditions.
                        type: string
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reasons:
                        description: The causes one by one.
                        type: array
                        items:
                          type: object
                          properties:
                            reason:
                              description: The cause, as one word for programs.
                              type: string
                            message:
                              description: The cause, as a sentence for people.
                              type: string
                            details:
                              description: Figures that KAI adds to the cause.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                schedulingState:
                  description: The pods of a semi-preemptible group that KAI protects. Only KAI writes and reads it.
                  type: object
                  properties:
                    corePods:
                      description: The names of the pods.
                      type: array
                      items: {type: string}
                line:
                  description: Its position among the waiting jobs. Small changes are not written.
                  type: object
                  properties:
                    position:
                      description: Counts from 1 in its queue, or in the cluster if that has no Queues.
                      type: integer
                    expectedStart:
                      description: When it starts if no job arrives, and all use up their run times. Omitted if unknown.
                      type: string
                      format: date-time
                    reservedNodes:
                      description: The nodes that it has reserved.
                      type: array
                      items: {type: string}
                resourcesStatus:
                  description: The group's part of its queue's figures.
                  type: object
                  properties:
                    requested:
                      description: The allocation plus what pending pods ask for.
                      type: object
                      additionalProperties: &quantity
                        x-kubernetes-int-or-string: true
                        anyOf: [{type: integer}, {type: string}]
                        pattern: '^[+-]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$'
                    allocated:
                      description: What the group is charged for.
                      type: object
                      additionalProperties: *quantity
                    allocatedNonPreemptible:
                      description: The part of the allocation that may not be evicted.
                      type: object
                      additionalProperties: *quantity
