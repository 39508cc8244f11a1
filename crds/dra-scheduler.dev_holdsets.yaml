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
            The room and devices that are kept from other pods on the node of this name. The scheduler writes it, and
            reads it when it starts.
          type: object
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The holds of the node.
              type: object
              properties:
                holds:
                  description: The holds on this node.
                  type: array
                  items:
                    description: One hold. Its other fields describe the pod's room, its devices and its charge.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    required: [kind, id, node]
                    properties:
                      kind:
                        description: cooldown, fresh-node, leader, move, paused-size, queue-spec, quota, replacement or reservation.
                        type: string
                      id:
                        description: Identifies the hold.
                        type: string
                      node:
                        description: The node on which it holds room.
                        type: string
                      reason:
                        description: Why the room is held, for people.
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
