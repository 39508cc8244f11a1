# DeviceTaintRules and the devices of nodes to come.
- name: a rule for a driver taints the devices of nodes to come
  devicetaints: {broken: {driver: a, taint: "x=y:NoSchedule"}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}, q: {}}
  makes: [{pods: [q]}]
  refuses: {p: "1 matching device left out for taints that are not tolerated: x=y:NoSchedule of DeviceTaintRule broken"}
- name: a claim that tolerates the rule has the device
  devicetaints: {broken: {driver: a, taint: "x=y:NoSchedule"}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [{name: r, tolerates: ["x:"]}]}}
  makes: [{pods: [p]}]
- name: a rule for everything taints the devices of every driver
  devicetaints: {all: {taint: "x:NoExecute"}}
  types: {gpu: {devices: {a: 1}}, nic: {devices: {b: 1}}}
  pods: {p: {wants: [r]}, q: {wants: [{name: r, class: b}]}}
  refuses: {p: of DeviceTaintRule all, q: of DeviceTaintRule all}
- name: a rule for a device taints that one of every node
  devicetaints: {first: {device: a-0, taint: "x:NoSchedule"}}
  types: {gpu: {devices: {a: 2}}}
  pods: {p: {wants: [r]}, q: {wants: [r]}}
  makes: [{pods: [p]}, {pods: [q]}]
- name: a rule for another driver or without effect keeps nobody away
  devicetaints: {other: {driver: b, taint: "x:NoSchedule"}, said: {driver: a, taint: "x:None"}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: what pools of nodes to come are called is not known before
  devicetaints: {one: {driver: a, pool: t, taint: "x:NoSchedule"}, two: {driver: a, pool: gpu, taint: "x:NoSchedule"}}
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: a DaemonSet has no device that a rule taints
  devicetaints: {first: {device: a-0, taint: "x:NoSchedule"}}
  daemons: {agent: {wants: [r]}}
  types: {small: {devices: {a: 2}}, large: {devices: {a: 3}, price: 2}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [large]}]
- name: a rule that goes lets nodes be made, and one that comes taints what is being set up
  devicetaints: {broken: {driver: a, taint: "x:NoSchedule"}}
  types: {gpu: {devices: {a: 2}}}
  pods: {p: {wants: [r]}}
  refuses: {p: of DeviceTaintRule broken}
  then:
  - gone: {devicetaints: [broken]}
    makes: [{pods: [p]}]
  - devicetaints: {broken: {driver: a, taint: "x:NoSchedule"}}
    pods: {q: {wants: [r]}}
    joins: {with p: [p]}
    refuses: {q: of DeviceTaintRule broken}
