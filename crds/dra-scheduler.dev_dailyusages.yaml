apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: dailyusages.dra-scheduler.dev
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: dra-scheduler.dev
  scope: Cluster
  names:
    kind: DailyUsage
    listKind: DailyUsageList
    plural: dailyusages
    singular: dailyusage
    categories: [dra-scheduler]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      # No status subresource, so that restoring a backup restores the totals.
      additionalPrinterColumns:
        - {name: Since, type: string, jsonPath: .status.since}
        - {name: Until, type: string, jsonPath: .status.until}
      schema:
        openAPIV3Schema:
          description: The GPU time of one day (UTC) and one shard. The scheduler keeps it for DRA_USAGE_DAYS days.
          type: object
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            status:
              description: The totals of the day.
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
                products:
                  description: The GPU products that were in use while Queues defined models.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    properties:
                      name:
                        description: The product.
                        type: string
                      countedAs:
                        description: The models under which its GPUs have counted.
                        type: array
                        x-kubernetes-list-type: atomic
                        items: {type: string}
                      outside:
                        description: The models that were defined, and left out some of its GPUs.
                        type: array
                        x-kubernetes-list-type: atomic
                        items: {type: string}
                entries:
                  description: The totals by queue, namespace and model.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    properties:
                      queue:
                        description: The queue that was charged.
                        type: string
                      namespace:
                        description: The namespace of the pods or claims.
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
