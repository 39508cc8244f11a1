# Where KAI Scheduler is installed, keep its definition and skip this file: see docs/use/migrating.md.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: topologies.kai.scheduler
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  group: kai.scheduler
  scope: Cluster
  names:
    kind: Topology
    listKind: TopologyList
    plural: topologies
    singular: topology
    categories: [dra-scheduler]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - {name: Widest, type: string, jsonPath: '.spec.levels[0].nodeLabel'}
        - {name: Narrowest, type: string, jsonPath: '.spec.levels[-1:].nodeLabel'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: A hierarchy of node labels, such as zone, block and rack, that PodGroups refer to.
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The hierarchy.
              type: object
              required: [levels]
              properties:
                levels:
                  description: From the widest to the narrowest. A node that lacks one of the labels is in no domain.
                  type: array
                  minItems: 1
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  x-kubernetes-validations:
                    - rule: oldSelf.map(level, level.nodeLabel) == self.map(level, level.nodeLabel)
                      message: only aliases can be changed
                    - rule: self.all(a, self.exists_one(b, b.nodeLabel == a.nodeLabel))
                      message: each nodeLabel may be used once
                    - rule: >-
                        self.all(a, !has(a.alias) ? true :
                        self.exists_one(b, b.nodeLabel == a.alias || (has(b.alias) ? b.alias == a.alias : false)))
                      message: an alias must name one level only
                    - rule: >-
                        self.all(a, a.nodeLabel != 'kubernetes.io/hostname' ||
                        a.nodeLabel == self[size(self) - 1].nodeLabel)
                      message: kubernetes.io/hostname can only be the last level
                  items:
                    type: object
                    required: [nodeLabel]
                    properties:
                      nodeLabel:
                        description: The key of the node label whose values are the domains of this level.
                        type: string
                        maxLength: 316
                        pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                      alias:
                        description: Another name for the level, such as rack.
                        type: string
                        minLength: 1
                        maxLength: 316
