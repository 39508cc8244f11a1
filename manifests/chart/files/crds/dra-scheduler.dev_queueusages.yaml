apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: queueusages.dra-scheduler.dev
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: dra-scheduler.dev
  scope: Cluster
  names:
    kind: QueueUsage
    listKind: QueueUsageList
    plural: queueusages
    singular: queueusage
    categories: [dra-scheduler]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Half-Life, type: string, jsonPath: .spec.halfLife}
        - {name: K, type: number, jsonPath: .spec.kValue}
        - {name: Updated, type: date, jsonPath: .status.lastUpdateTime}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: The past usage of all queues. Time-based fair share is on while this object exists.
          type: object
          x-kubernetes-validations:
            - rule: self.metadata.name == 'default' || self.metadata.name.startsWith('shard-')
              message: there is one QueueUsage, and its name is default, or for a shard shard-NAME
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: How past usage counts.
              type: object
              default: {}
              properties:
                halfLife:
                  description: After this time past usage counts half.
                  type: string
                  default: 24h
                  pattern: &duration '^[1-9][0-9]{0,5}[smh]([0-9]{1,2}[sm]){0,2}$'
                interval:
                  description: How often the record is written. A crash loses at most this much of it.
                  type: string
                  default: 1m
                  pattern: *duration
                kValue:
                  description: How much past usage counts against a queue's weight. With 0 it is only recorded.
                  type: number
                  default: 1
                  minimum: 0
            status:
              description: Decayed sums by resource, in cores, bytes or devices times seconds.
              type: object
              properties:
                lastUpdateTime:
                  description: The time to which the sums are decayed.
                  type: string
                  format: date-time
                capacity:
                  description: The cluster's capacity, by resource.
                  type: object
                  additionalProperties: {type: number}
                queues:
                  description: The usage, by queue and resource.
                  type: object
                  additionalProperties:
                    type: object
                    additionalProperties: {type: number}
