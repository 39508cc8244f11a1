apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: holdsets.dra-scheduler.dev
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: dra-scheduler.dev
  scope: Cluster
  names:
    kind: HoldSet
    listKind: HoldSetList
    plural: holdsets
    singular: holdset
    categories: [dra-scheduler]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - {name: First Held, type: string, jsonPath: ".spec.holds[0].reason"}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: >-
            The resources and devices that the scheduler keeps free for particular jobs on the node of this name. The
            scheduler writes it, and reads it when it starts.
          type: object
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: What is kept free.
              type: object
              properties:
                holds:
                  description: One entry for each job or pod that something is kept for.
                  type: array
                  items:
                    description: >-
                      Fields that are not listed describe the resources and devices, and what the queue is charged.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    required: [kind, id, node]
                    properties:
                      kind:
                        description: cooldown, fresh-node, leader, move, paused-size, queue-spec, quota, replacement or reservation.
                        type: string
                      id:
                        description: Identifies the entry.
                        type: string
                      node:
                        description: The node on which the resources are kept free.
                        type: string
                      reason:
                        description: Why they are kept free, as a sentence for people.
                        type: string
                      beneficiary:
                        description: Namespace, name and kind of the job or controller that may use it.
                        type: array
                        items: {type: string}
                      subgroup:
                        description: The subgroup of the beneficiary that may use it.
                        type: string
                      until:
                        description: When it ends, in seconds since 1970. Without it only an event ends it.
                        type: number
