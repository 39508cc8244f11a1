# Each: the kind, a merge patch on its sample, and the field that the server must name in its refusal.
- name: an InstanceType without offerings
  kind: InstanceType
  patch: {spec: {offerings: []}}
  field: spec.offerings
- name: an InstanceType without memory
  kind: InstanceType
  patch: {spec: {capacity: {memory: null}}}
  field: spec.capacity
- name: less than no cpu
  kind: InstanceType
  patch: {spec: {capacity: {cpu: -1}}}
  field: spec.capacity.cpu
- name: less than no memory
  kind: InstanceType
  patch: {spec: {capacity: {memory: -1Gi}}}
  field: spec.capacity.memory
- name: a quantity that is none
  kind: InstanceType
  patch: {spec: {capacity: {memory: much}}}
  field: spec.capacity.memory
- name: overhead of what there is not
  kind: InstanceType
  patch: {spec: {overhead: {hugepages-2Mi: 1}}}
  field: spec.overhead
- name: a negative price
  kind: InstanceType
  patch: {spec: {offerings: [{zone: a, price: -1}]}}
  field: spec.offerings[0].price
- name: a negative price as text
  kind: InstanceType
  patch: {spec: {offerings: [{zone: a, price: "-1"}]}}
  field: spec.offerings[0].price
- name: a price with a currency
  kind: InstanceType
  patch: {spec: {offerings: [{zone: a, price: $1}]}}
  field: spec.offerings[0].price
- name: one offering twice
  kind: InstanceType
  patch: {spec: {offerings: [{zone: a, price: 1}, {zone: a, price: 2}]}}
  field: spec.offerings[1]
- name: a requirement on the name of the node
  kind: InstanceType
  patch: {spec: {requirements: [{key: kubernetes.io/hostname, operator: In, values: [a]}]}}
  field: spec.requirements[0].key
- name: an operator that there is not
  kind: InstanceType
  patch: {spec: {requirements: [{key: a, operator: Is, values: [a]}]}}
  field: spec.requirements[0].operator
- name: several devices of one name
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: d.io, name: gpu, count: 2}]}}}
  field: spec.devices.groups[0].name
- name: a device name with capitals
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: d.io, name: GPU}]}}}
  field: spec.devices.groups[0].name
- name: a driver that is no domain
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: d_io, name: gpu}]}}}
  field: spec.devices.groups[0].driver
- name: too few values
  kind: InstanceType
  patch:
    spec: {devices: {groups: [{driver: d.io, name: "g{index}", count: 2, attributesByIndex: {a: [{int: 1}]}}]}}
  field: spec.devices.groups[0].attributesByIndex
- name: an attribute of two types
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: d.io, name: g, attributes: {a: {int: 1, string: x}}}]}}}
  field: spec.devices.groups[0].attributes.a
- name: an attribute without a value
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: d.io, name: g, attributes: {a: {}}}]}}}
  field: spec.devices.groups[0].attributes.a
- name: a policy for a capacity that nobody shares
  kind: InstanceType
  patch:
    spec: {devices: {groups: [{driver: d.io, name: g, capacity: {m: {value: 1, requestPolicy: {default: 1}}}}]}}
  field: spec.devices.groups[0].capacity
- name: a taint of a node on a device
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: d.io, name: g, taints: [{key: a, effect: PreferNoSchedule}]}]}}}
  field: spec.devices.groups[0].taints[0].effect
- name: counters of a driver without devices
  kind: InstanceType
  patch:
    spec:
      devices:
        groups: [{driver: d.io, name: g}]
        sharedCounters: [{driver: e.io, name: c, counters: {m: {value: 1}}}]
  field: spec.devices.sharedCounters
- name: a binding on an attribute without domain
  kind: InstanceType
  patch: {spec: {devices: {bindings: [{attribute: pcieRoot, devices: [{driver: d.io, name: g}]}]}}}
  field: spec.devices.bindings[0].attribute
- name: indexes of a name without any
  kind: InstanceType
  patch: {spec: {devices: {bindings: [{attribute: a.io/r, devices: [{driver: d.io, name: g, indexes: [1]}]}]}}}
  field: spec.devices.bindings[0].devices[0].name
- name: a device that is two amounts of its node
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: a.io, name: g, nodeAllocatableResources: {cpu: {mapping: {capacityKey: c, deviceMultiplier: 1}}}}]}}}
  field: spec.devices.groups[0].nodeAllocatableResources[cpu].mapping
- name: a condition without one of failure
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: a.io, name: g, bindingConditions: [ready]}]}}}
  field: spec.devices.groups[0].bindingConditions
- name: a condition of success and of failure
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: a.io, name: g, bindingConditions: [a, b], bindingFailureConditions: [b]}]}}}
  field: spec.devices.groups[0].bindingFailureConditions
- name: a condition that is no name
  kind: InstanceType
  patch: {spec: {devices: {groups: [{driver: a.io, name: g, bindingConditions: [a/], bindingFailureConditions: [b]}]}}}
  field: spec.devices.groups[0].bindingConditions[0]
- name: a NodePool without a node class
  kind: NodePool
  patch: {spec: {template: {spec: {nodeClassRef: null}}}}
  field: spec.template.spec.nodeClassRef
- name: a NodePool of too much weight
  kind: NodePool
  patch: {spec: {weight: 101}}
  field: spec.weight
- name: In without values
  kind: NodePool
  patch: {spec: {template: {spec: {requirements: [{key: a, operator: In}]}}}}
  field: spec.template.spec.requirements
- name: Gt with a word
  kind: NodePool
  patch: {spec: {template: {spec: {requirements: [{key: a, operator: Gt, values: [many]}]}}}}
  field: spec.template.spec.requirements
- name: Lte with two numbers
  kind: NodePool
  patch: {spec: {template: {spec: {requirements: [{key: a, operator: Lte, values: ["1", "2"]}]}}}}
  field: spec.template.spec.requirements
- name: more minValues than values
  kind: NodePool
  patch: {spec: {template: {spec: {requirements: [{key: a, operator: In, values: [b], minValues: 2}]}}}}
  field: spec.template.spec.requirements
- name: minValues over 50
  kind: NodePool
  patch: {spec: {template: {spec: {requirements: [{key: a, operator: Exists, minValues: 51}]}}}}
  field: spec.template.spec.requirements[0].minValues
- name: a label with the name of the node
  kind: NodePool
  patch: {spec: {template: {metadata: {labels: {kubernetes.io/hostname: a}}}}}
  field: spec.template.metadata.labels
- name: a requirement on the NodePool
  kind: NodePool
  patch: {spec: {template: {spec: {requirements: [{key: karpenter.sh/nodepool, operator: Exists}]}}}}
  field: spec.template.spec.requirements[0].key
- name: a schedule without a duration
  kind: NodePool
  patch: {spec: {disruption: {budgets: [{nodes: "1", schedule: "@daily"}]}}}
  field: spec.disruption.budgets
- name: a budget over 100 %
  kind: NodePool
  patch: {spec: {disruption: {budgets: [{nodes: 101%}]}}}
  field: spec.disruption.budgets[0].nodes
- name: a reason that there is not
  kind: NodePool
  patch: {spec: {disruption: {budgets: [{nodes: "1", reasons: [Boredom]}]}}}
  field: spec.disruption.budgets[0].reasons[0]
- name: an expiry that is no duration
  kind: NodePool
  patch: {spec: {template: {spec: {expireAfter: 1d}}}}
  field: spec.template.spec.expireAfter
- name: a weight where the size is fixed
  kind: NodePool
  patch: {spec: {replicas: 2, limits: null}}
  field: spec
- name: a limit of cpu where the size is fixed
  kind: NodePool
  patch: {spec: {replicas: 2, weight: null}}
  field: spec
- name: a NodeClaim without requirements
  kind: NodeClaim
  patch: {spec: {requirements: null}}
  field: spec.requirements
- name: a taint without effect
  kind: NodeClaim
  patch: {spec: {taints: [{key: a}]}}
  field: spec.taints[0].effect
- name: requests that are no quantities
  kind: NodeClaim
  patch: {spec: {resources: {requests: {cpu: two}}}}
  field: spec.resources.requests.cpu
- name: no time for a launch
  kind: InstanceType
  patch: {spec: {launchTimeout: 0s}}
  field: spec.launchTimeout
