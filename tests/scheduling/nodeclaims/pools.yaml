# NodePools with one thing wrong each, and where that is. `requirements`, `labels`, `disruption`, `limits` and `template`
# are put into an otherwise sound pool.
- name: nothing is wrong
  requirements:
    - {key: example.com/a, operator: In, values: [x, y], minValues: 2}
    - {key: example.com/a, operator: NotIn, values: [z]}
    - {key: example.com/cpu, operator: Gt, values: ["3"]}
    - {key: example.com/cpu, operator: Lt, values: ["9"]}
    - {key: example.com/b, operator: Exists}
  labels: {example.com/a: x}
  disruption:
    consolidateAfter: Never
    budgets: [{nodes: 10%}, {nodes: "3", schedule: "0 9-17/2 * * mon-fri", duration: 8h}, {nodes: "0", schedule: "@daily", duration: 1h}]
  template: {expireAfter: Never, terminationGracePeriod: 1h30m}
  limits: {cpu: 10, nvidia.com/gpu: 0}
  faults: []
- name: requirements contradict each other
  requirements: [{key: example.com/a, operator: In, values: [x]}, {key: example.com/a, operator: In, values: [y]}]
  faults: [["spec.template.spec.requirements[1]", example.com/a cannot be both]]
- name: a requirement contradicts a label
  labels: {example.com/a: x}
  requirements: [{key: example.com/a, operator: NotIn, values: [x]}]
  faults: [["spec.template.spec.requirements[0]", contradicts what is before it]]
- name: a range is empty
  requirements: [{key: example.com/a, operator: Gt, values: ["5"]}, {key: example.com/a, operator: Lt, values: ["6"]}]
  faults: [["spec.template.spec.requirements[1]", cannot be both]]
- name: values are missing
  requirements: [{key: example.com/a, operator: In}]
  faults: [["spec.template.spec.requirements[0].values", operator In needs values]]
- name: there are values too many
  requirements: [{key: example.com/a, operator: Exists, values: [x]}]
  faults: [["spec.template.spec.requirements[0].values", takes no values]]
- name: a bound is no number
  requirements: [{key: example.com/a, operator: Gt, values: [many]}]
  faults: [["spec.template.spec.requirements[0].values", needs one whole number]]
- name: a bound is below zero
  requirements: [{key: example.com/a, operator: Gte, values: ["-1"]}]
  faults: [["spec.template.spec.requirements[0].values", needs one whole number]]
- name: more values are asked for than there are
  requirements: [{key: example.com/a, operator: In, values: [x, x], minValues: 2}]
  faults: [["spec.template.spec.requirements[0].minValues", "asks for 2 values, there are 1"]]
- name: the pool's own label is chosen
  labels: {karpenter.sh/nodepool: other}
  faults: [['spec.template.metadata.labels["karpenter.sh/nodepool"]', cannot be chosen]]
- name: a node is chosen by its name
  requirements: [{key: kubernetes.io/hostname, operator: In, values: [n1]}]
  faults: [["spec.template.spec.requirements[0].key", cannot be chosen]]
- name: durations are none
  template: {expireAfter: soon, terminationGracePeriod: Never}
  disruption: {consolidateAfter: -1s}
  faults:
    - [spec.template.spec.expireAfter, "'soon' is no duration"]
    - [spec.template.spec.terminationGracePeriod, "'Never' is no duration"]
    - [spec.disruption.consolidateAfter, or Never]
- name: a budget is no number
  disruption: {budgets: [{nodes: 10%}, {nodes: 101%}, {nodes: few}]}
  faults:
    - ["spec.disruption.budgets[1].nodes", "'101%'"]
    - ["spec.disruption.budgets[2].nodes", "'few'"]
- name: a schedule has no end
  disruption: {budgets: [{nodes: "0", schedule: "@daily"}]}
  faults: [["spec.disruption.budgets[0]", go together]]
- name: schedules are none
  disruption:
    budgets:
      - {nodes: "0", schedule: "0 9 * *", duration: 1h}
      - {nodes: "0", schedule: "0 25 * * *", duration: 1h}
      - {nodes: "0", schedule: "@sometimes", duration: 1h}
      - {nodes: "0", schedule: "x * * * *", duration: 1 h}
  faults:
    - ["spec.disruption.budgets[0].schedule", expected five fields]
    - ["spec.disruption.budgets[1].schedule", bad hour]
    - ["spec.disruption.budgets[2].schedule", a name such as @daily]
    - ["spec.disruption.budgets[3].duration", "'1 h' is no duration"]
    - ["spec.disruption.budgets[3].schedule", bad minute]
- name: the budget could not read the schedules
  disruption:
    budgets:
      - {nodes: "0", schedule: "0 0 * * 5-1", duration: 1h}
      - {nodes: "0", schedule: "*/0 0 * * *", duration: 1h}
      - {nodes: "0", schedule: "0 0 * mon *", duration: 1h}
      - {nodes: "0", schedule: "0 0 ? * MON-fri/2", duration: 1h}
  faults:
    - ["spec.disruption.budgets[0].schedule", bad day-of-week]
    - ["spec.disruption.budgets[1].schedule", bad minute]
    - ["spec.disruption.budgets[2].schedule", bad month]
- name: a limit is below zero
  limits: {cpu: -1}
  faults: [['spec.limits["cpu"]', -1 is below zero]]
