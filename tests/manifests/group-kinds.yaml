# Specs by kind. `refused` is a part of the message of both the API server and `dra check`.
PodGroup:
  empty: {spec: {}}
  elastic: {spec: {minMember: 0, stalenessGracePeriod: -1s, preemptionDelay: 1m30s, schedulingBackoff: -1, safeToDisrupt: false}}
  minMember beside subgroups: {spec: {minMember: 2, subGroups: [{name: a, minMember: 2}]}}
  a tree: {spec: {minSubGroup: 1, subGroups: [{name: a, minSubGroup: 1}, {name: b, parent: a, minMember: 2}]}}
  two minimums: {spec: {minMember: 1, minSubGroup: 1}, refused: exclude each other}
  two minimums of a subgroup: {spec: {subGroups: [{name: a, minMember: 1, minSubGroup: 1}]}, refused: exclude each other}
  negative minimum: {spec: {minMember: -1}, refused: minMember}
  a name twice: {spec: {subGroups: [{name: a}, {name: a}]}, refused: "subGroups[1]"}
  a name in capitals: {spec: {subGroups: [{name: A}]}, refused: "subGroups[0].name"}
  its own parent: {spec: {subGroups: [{name: a, parent: a}]}, refused: its own parent}
  negative delay: {spec: {preemptionDelay: -1s}, refused: preemptionDelay}
  grace without a unit: {spec: {stalenessGracePeriod: "30"}, refused: stalenessGracePeriod}
  unknown preemptibility: {spec: {preemptibility: semi}, refused: preemptibility}
Topology:
  with an alias: {spec: {levels: [{nodeLabel: example.com/rack, alias: rack}, {nodeLabel: kubernetes.io/hostname}]}}
  no level: {spec: {levels: []}, refused: at least 1}
  a label twice: {spec: {levels: [{nodeLabel: a}, {nodeLabel: a}]}, refused: used once}
  an alias twice: {spec: {levels: [{nodeLabel: a, alias: x}, {nodeLabel: b, alias: x}]}, refused: one level only}
  an alias that is a label: {spec: {levels: [{nodeLabel: a, alias: b}, {nodeLabel: b}]}, refused: one level only}
  hostname first: {spec: {levels: [{nodeLabel: kubernetes.io/hostname}, {nodeLabel: a}]}, refused: last level}
