apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: deviceusages.dra-scheduler.dev
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: dra-scheduler.dev
  scope: Cluster
  names:
    kind: DeviceUsage
    listKind: DeviceUsageList
    plural: deviceusages
    singular: deviceusage
    categories: [dra-scheduler]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      # No status subresource, so that restoring a backup restores the totals.
      additionalPrinterColumns:
        - {name: Since, type: string, jsonPath: .status.since}
        - {name: Updated, type: date, jsonPath: .status.until}
      schema:
        openAPIV3Schema:
          description: Device time by queue and namespace. The scheduler creates it. Delete it to count from 0.
          type: object
          x-kubernetes-validations:
            - rule: self.metadata.name == 'default' || self.metadata.name.startsWith('shard-')
              message: there is one DeviceUsage, and its name is default, or for a shard shard-NAME
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            status:
              description: The totals since counting began.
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
                entries:
                  description: The totals by queue, namespace and resource.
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
                      resource:
                        description: >-
                          The resource that is counted: gpu, or a name from a Queue's deviceResources.
                        type: string
                      deviceSeconds:
                        description: Devices times seconds, between since and until.
                        type: number
                        minimum: 0
                      devices:
                        description: The devices in use at the time until.
                        type: number
                        minimum: 0
