# Each: a merge patch on the spec of a sound InstanceType, and every fault that is found: [path, part of the message].
# It has: zones a and b, 4 cpu, 16Gi memory, gpu-0 and gpu-1 of gpu.io, nic-0 and nic-1 of nic.io, and counter sets
# set-0 and set-1 of gpu.io with 10 units of memory each.
- name: nothing is wrong
  spec: {}
  faults: []
- name: no offering
  spec: {offerings: []}
  faults: [[spec.offerings, at least one]]
- name: one offering twice
  spec: {offerings: [{zone: a, price: 1}, {zone: b, price: 1}, {zone: a, price: 2}]}
  faults: [["spec.offerings[2]", "on-demand in a is offered by spec.offerings[0] already"]]
- name: a negative price
  spec: {offerings: [{zone: a, price: -1}]}
  faults: [["spec.offerings[0]", "price is -1"]]
- name: an offering in no zone
  spec: {offerings: [{zone: "", price: 1}]}
  faults: [["spec.offerings[0]", "expected a zone"]]
- name: an offering outside of what is required
  spec: {requirements: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}
  faults: [["spec.offerings[1]", "do not allow this topology.kubernetes.io/zone"]]
- name: requirements that contradict each other
  spec:
    requirements:
      - {key: cpus, operator: Gte, values: ["4"]}
      - {key: cpus, operator: Lt, values: ["4"]}
  faults: [["spec.requirements[1]", "no node can meet this and what else is said of cpus"]]
- name: requirements that contradict each other under two names of one label
  spec:
    requirements:
      - {key: kubernetes.io/arch, operator: In, values: [arm64]}
      - {key: beta.kubernetes.io/arch, operator: In, values: [amd64]}
  faults: [["spec.requirements[1]", "kubernetes.io/arch"]]
- name: a bound that is no number
  spec: {requirements: [{key: cpus, operator: Gt, values: [many]}]}
  faults: [["spec.requirements[0]", "no node can meet this"]]
- name: a type that is not to be this type
  spec: {requirements: [{key: node.kubernetes.io/instance-type, operator: NotIn, values: [sound]}]}
  faults: [["spec.requirements[0]", node.kubernetes.io/instance-type]]
- name: a requirement on the name of a node
  spec: {requirements: [{key: kubernetes.io/hostname, operator: In, values: [n1]}]}
  faults: [["spec.requirements[0].key", not a label of a type]]
- name: less than nothing
  spec: {capacity: {cpu: -1}}
  faults: [['spec.capacity["cpu"]', "is -1, expected 0 or more"]]
- name: parts of what nodes have as a whole
  spec: {capacity: {cpu: 1500m, pods: 1500m, example.com/gpu: 1500m}, overhead: {example.com/gpu: 500m}}
  faults:
    - ['spec.capacity["pods"]', "is 1500m, expected a whole number"]
    - ['spec.capacity["example.com/gpu"]', "is 1500m, expected a whole number"]
    - ['spec.overhead["example.com/gpu"]', "is 500m, expected a whole number"]
- name: overhead of more than there is
  spec: {overhead: {cpu: 5}}
  faults: [['spec.overhead["cpu"]', "takes 5, there is 4 in spec.capacity"]]
- name: overhead of what there is not
  spec: {overhead: {hugepages-2Mi: 1Gi}}
  faults: [['spec.overhead["hugepages-2Mi"]', there is none]]
- name: several devices of one name
  groups: [{driver: gpu.io, name: gpu, count: 2}]
  faults: [["spec.devices.groups[0].name", "expected {index}"]]
- name: a name in two groups
  groups: [{driver: gpu.io, name: "gpu-{index}", count: 2}, {driver: gpu.io, name: gpu-1}]
  faults: [["spec.devices.groups[1].name", "gpu.io has a gpu-1 already, in spec.devices.groups[0]"]]
- name: one name in two drivers is fine
  groups: [{driver: gpu.io, name: dev}, {driver: nic.io, name: dev}]
  faults: []
- name: a name that gets too long
  groups: [{driver: gpu.io, name: "g12345678901234567890123456789012345678901234567890123456789012{index}", count: 11}]
  faults: [["spec.devices.groups[0].name", "63 characters at most"]]
- name: too few values
  groups: [{driver: gpu.io, name: "gpu-{index}", count: 2, attributesByIndex: {root: [{int: 1}]}}]
  faults: [['spec.devices.groups[0].attributesByIndex["root"]', "1 values for 2 devices"]]
- name: an attribute that is the same for all and different for each
  groups: [{driver: gpu.io, name: gpu-0, attributes: {root: {int: 1}}, attributesByIndex: {root: [{int: 1}]}}]
  faults: [['spec.devices.groups[0].attributesByIndex["root"]', 'is the attribute of spec.devices.groups[0].attributes["root"]']]
- name: an attribute with and without its domain
  groups: [{driver: gpu.io, name: gpu-0, attributes: {root: {int: 1}, gpu.io/root: {int: 2}}}]
  faults: [['attributes["gpu.io/root"]', is the attribute of]]
- name: a text that gets too long
  groups: [{driver: gpu.io, name: gpu-0, attributes: {a: {string: "1234567890123456789012345678901234567890123456789012345678901234{index}"}}}]
  faults: [['spec.devices.groups[0].attributes["a"]', longer than 64 bytes]]
- name: less than no capacity
  groups: [{driver: gpu.io, name: gpu-0, capacity: {memory: {value: -1Gi}}}]
  faults: [['spec.devices.groups[0].capacity["memory"]', is -1Gi]]
- name: a policy without sharing
  groups: [{driver: gpu.io, name: gpu-0, capacity: {memory: {value: 1Gi, requestPolicy: {default: 1Gi}}}}]
  faults: [['spec.devices.groups[0].capacity["memory"].requestPolicy', allowMultipleAllocations]]
- name: policies that hold, 1
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {}}}}]
  faults: []
- name: policies that hold, 2
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 100}}}}]
  faults: []
- name: policies that hold, 3
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 1, validValues: [0, 1]}}}}]
  faults: []
- name: policies that hold, 4
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 0, validRange: {min: 0, max: 80}}}}}]
  faults: []
- name: policies that hold, 5
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 8, validRange: {min: 1, max: 15, step: 7}}}}}]
  faults: []
- name: policies that hold, 6
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 1, validRange: {min: 1, step: 79}}}}}]
  faults: []
- name: values and a range
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 1, validValues: [1], validRange: {min: 1}}}}}]
  faults: [["requestPolicy", "not both"]]
- name: values or a range without a default, 1
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {validValues: [1, 2]}}}}]
  faults: [["requestPolicy.default", "expected an amount"]]
- name: values or a range without a default, 2
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {validRange: {min: 1}}}}}]
  faults: [["requestPolicy.default", "expected an amount"]]
- name: values beyond the capacity, out of order, and without the default
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 3, validValues: [2, 1, 200]}}}}]
  faults: [["validValues[1]", "expected more than 2, got 1"], ["validValues[2]", "more than the capacity of 80"], ["requestPolicy.default", "3 is not one of validValues"]]
- name: a value twice
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 1, validValues: [1, 1]}}}}]
  faults: [["validValues[1]", "expected more than 1, got 1"]]
- name: a range beyond the capacity
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 90, validRange: {min: 90, max: 100}}}}}]
  faults: [["validRange.min", "capacity of 80"], ["validRange.max", "capacity of 80"]]
- name: a range that ends before it begins
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 10, validRange: {min: 10, max: 5}}}}}]
  faults: [["validRange.max", "less than min"], ["requestPolicy.default", "outside of validRange"]]
- name: no steps at all
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 1, validRange: {min: 1, step: 0}}}}}]
  faults: [["validRange.step", "more than 0"]]
- name: a step that is too long
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 1, validRange: {min: 1, step: 80}}}}}]
  faults: [["validRange.step", "capacity of 80"]]
- name: a default and an end between the steps
  groups: [{driver: gpu.io, name: g, allowMultipleAllocations: true, capacity: {memory: {value: 80, requestPolicy: {default: 2, validRange: {min: 1, max: 9, step: 3}}}}}]
  faults: [["validRange.step", "default is 2"], ["validRange.step", "max is 9"]]
- name: a counter set that there is not
  groups: [{driver: gpu.io, name: "gpu-{index}", count: 3, consumesCounters: [{counterSet: "set-{index}", counters: {memory: {value: 1}}}]}]
  faults: [["spec.devices.groups[0].consumesCounters[0]", gpu.io has no counter set set-2]]
- name: a counter set of another driver
  groups: [{driver: gpu.io, name: g}, {driver: nic.io, name: n, consumesCounters: [{counterSet: set-0, counters: {}}]}]
  faults: [["spec.devices.groups[1].consumesCounters[0]", nic.io has no counter set set-0]]
- name: a counter that there is not
  groups: [{driver: gpu.io, name: g, consumesCounters: [{counterSet: set-0, counters: {cores: {value: 1}}}]}]
  faults: [["spec.devices.groups[0].consumesCounters[0]", counter set set-0 has no counter cores]]
- name: more of a counter than there is
  groups: [{driver: gpu.io, name: g, consumesCounters: [{counterSet: set-0, counters: {memory: {value: 11}}}]}]
  faults: [["spec.devices.groups[0].consumesCounters[0]", "takes 11 of memory, of which set-0 has 10"]]
- name: counters of a driver without devices
  groups: [{driver: nic.io, name: n}]
  faults: [["spec.devices.sharedCounters[0].driver", no group of devices is of gpu.io]]
- name: conditions that a device waits for
  groups: [{driver: gpu.io, name: g, bindsToNode: true, bindingConditions: [gpu.io/ready, Attached], bindingFailureConditions: [gpu.io/broken]}]
  faults: []
- name: conditions of success without any of failure
  groups: [{driver: gpu.io, name: g, bindingConditions: [ready]}]
  faults: [["spec.devices.groups[0].bindingFailureConditions", expected some of both kinds]]
- name: conditions of failure without any of success
  groups: [{driver: gpu.io, name: g, bindingFailureConditions: [broken]}]
  faults: [["spec.devices.groups[0].bindingConditions", expected some of both kinds]]
- name: a condition of success and of failure
  groups: [{driver: gpu.io, name: g, bindingConditions: [ready, done], bindingFailureConditions: [broken, done]}]
  faults: [["spec.devices.groups[0].bindingFailureConditions[1]", done is one of bindingConditions already]]
- name: a condition twice
  groups: [{driver: gpu.io, name: g, bindingConditions: [ready, ready], bindingFailureConditions: [broken]}]
  faults: [["spec.devices.groups[0].bindingConditions[1]", ready is there twice]]
- name: conditions that are no names
  groups: [{driver: gpu.io, name: g, bindingConditions: [gpu.io/], bindingFailureConditions: ["is broken"]}]
  faults: [["spec.devices.groups[0].bindingConditions[0]", "'gpu.io/' is no condition"], ["spec.devices.groups[0].bindingFailureConditions[0]", "'is broken' is no condition"]]
- name: more conditions than a device has
  groups: [{driver: gpu.io, name: g, bindingConditions: [a, b, c, d, e], bindingFailureConditions: [f]}]
  faults: [["spec.devices.groups[0].bindingConditions", "5 conditions, expected 4 at most"]]
- name: what devices take of their node
  groups:
    - {driver: gpu.io, name: g, nodeAllocatableResources: {cpu: {mapping: {deviceMultiplier: 8}}, memory: {overhead: {perPod: 1Gi, perContainer: 0}}}}
    - driver: gpu.io
      name: s
      allowMultipleAllocations: true
      capacity: {cores: {value: 8}}
      nodeAllocatableResources: {cpu: {mapping: {capacityKey: gpu.io/cores, capacityMultiplier: 2}}, hugepages-2Mi: {overhead: {perPod: 2Mi}}}
  faults: []
- name: what devices take of no node
  groups: [{driver: gpu.io, name: g, nodeAllocatableResources: {example.com/gpu: {mapping: {deviceMultiplier: 1}}, cpu: {}}}]
  faults: [['nodeAllocatableResources["example.com/gpu"]', is no resource that nodes offer themselves], ['nodeAllocatableResources["cpu"]', expected mapping or overhead]]
- name: a device that is as much of its node as nobody can tell
  groups: [{driver: gpu.io, name: g, nodeAllocatableResources: {cpu: {mapping: {capacityKey: cores, deviceMultiplier: 1}}, memory: {mapping: {capacityMultiplier: -1}}}}]
  faults:
    - ['["cpu"].mapping', expected either capacityKey or deviceMultiplier]
    - ['["cpu"].mapping.capacityKey', the devices have no capacity cores]
    - ['["cpu"].mapping.capacityKey', nothing is consumed without allowMultipleAllocations]
    - ['["memory"].mapping', expected either capacityKey or deviceMultiplier]
    - ['["memory"].mapping.capacityMultiplier', means nothing without capacityKey]
    - ['["memory"].mapping.capacityMultiplier', "is -1, expected 0 or more"]
- name: more devices than any machine has
  groups: [{driver: gpu.io, name: "gpu-{index}", count: 2047}]
  faults: [[spec.devices, "2049 devices and counter sets, expected 2048 at most"]]
- name: a binding of a device that there is not
  bindings: [{attribute: a.io/root, devices: [{driver: gpu.io, name: gpu-0}, {driver: nic.io, name: gpu-0}]}]
  faults: [["spec.devices.bindings[0].devices[1]", nic.io has no device gpu-0]]
  warnings: [["spec.devices.bindings[0]", binds nothing]]
- name: a binding of an index that there is not
  bindings: [{attribute: a.io/root, devices: [{driver: gpu.io, name: "gpu-{index}", indexes: [0, 1, 2]}]}]
  faults: [["spec.devices.bindings[0].devices[0]", gpu.io has no device gpu-2]]
- name: a binding of a group that there is not
  bindings: [{attribute: a.io/root, devices: [{driver: gpu.io, name: "fpga-{index}"}]}]
  faults: [["spec.devices.bindings[0].devices[0]", "gpu.io has no device fpga-{index}"]]
  warnings: [["spec.devices.bindings[0]", binds nothing]]
- name: a binding of one device alone
  bindings: [{attribute: a.io/root, devices: [{driver: gpu.io, name: gpu-0}]}]
  faults: []
  warnings: [["spec.devices.bindings[0]", binds nothing]]
- name: a binding of a device with itself
  bindings: [{attribute: a.io/root, devices: [{driver: gpu.io, name: "gpu-{index}", indexes: [1, 1]}]}]
  faults: []
  warnings: [["spec.devices.bindings[0]", binds nothing]]
- name: a binding on an attribute that is known
  bindings: [{attribute: gpu.io/model, devices: [{driver: gpu.io, name: "gpu-{index}"}]}]
  faults: [["spec.devices.bindings[0]", gpu-0 of gpu.io has gpu.io/model already]]
- name: one set of devices with two values
  bindings:
    - {attribute: a.io/v, devices: [{driver: gpu.io, name: gpu-0}, {driver: nic.io, name: nic-0}], publishedValue: {int: 1}}
    - {attribute: a.io/v, devices: [{driver: gpu.io, name: gpu-1}, {driver: nic.io, name: nic-0}], publishedValue: {int: 2}}
  faults: [[spec.devices.bindings, several publishedValues]]
- name: more attributes than a device may have, once bound ones are known
  groups:
    - driver: gpu.io
      name: gpu-{index}
      count: 2
      attributes:
        {a1: {int: 1}, a2: {int: 1}, a3: {int: 1}, a4: {int: 1}, a5: {int: 1}, a6: {int: 1}, a7: {int: 1}, a8: {int: 1}}
      attributesByIndex: {b1: [{int: 1}, {int: 1}], b2: [{int: 1}, {int: 1}]}
      capacity:
        {
          c01: {value: 1}, c02: {value: 1}, c03: {value: 1}, c04: {value: 1}, c05: {value: 1}, c06: {value: 1},
          c07: {value: 1}, c08: {value: 1}, c09: {value: 1}, c10: {value: 1}, c11: {value: 1}, c12: {value: 1},
          c13: {value: 1}, c14: {value: 1}, c15: {value: 1}, c16: {value: 1}, c17: {value: 1}, c18: {value: 1},
          c19: {value: 1}, c20: {value: 1}, c21: {value: 1}, c22: {value: 1}
        }
  bindings: [{attribute: a.io/root, devices: [{driver: gpu.io, name: "gpu-{index}"}]}]
  faults: [[spec.devices.bindings, "gpu-0 has 33 attributes and capacities, expected 32 at most"]]
- name: a name that cannot be a label
  type: a123456789012345678901234567890123456789012345678901234567890123
  faults: [[metadata.name, 63 characters at most]]
- name: a driver without a name
  groups: [{driver: "", name: gpu-0}, {driver: gpu.io, name: gpu-0}]
  faults: [["spec.devices.groups[0].driver", is no name of a driver]]
- name: no devices in a group
  groups: [{driver: gpu.io, name: gpu-0, count: 0}]
  faults: [["spec.devices.groups[0].count", "is 0, expected 1 or more"]]
- name: an attribute that nobody can ask for
  groups: [{driver: gpu.io, name: gpu-0, attributes: {my root: {int: 1}}, capacity: {a/b/c: {value: 1}}}]
  faults:
    - ['spec.devices.groups[0].attributes["my root"]', expected a C identifier]
    - ['spec.devices.groups[0].capacity["a/b/c"]', expected a C identifier]
- name: a binding on an attribute without its domain
  bindings: [{attribute: root, devices: [{driver: gpu.io, name: "gpu-{index}"}]}]
  faults: [["spec.devices.bindings[0].attribute", "'root' is no attribute with its domain"]]
- name: all that is wrong is said at once
  spec: {capacity: {cpu: -1}, overhead: {memory: 17Gi}}
  groups: [{driver: gpu.io, name: gpu, count: 2}, {driver: gpu.io, name: GPU}]
  faults:
    - ['spec.capacity["cpu"]', is -1]
    - ['spec.overhead["memory"]', takes 17Gi]
    - ["spec.devices.groups[0].name", "expected {index}"]
    - ["spec.devices.groups[1].name", GPU is no name]
- name: a launch time-out without a unit
  spec: {launchTimeout: "45"}
  faults: [[spec.launchTimeout, expected a duration from 1s to 24h]]
