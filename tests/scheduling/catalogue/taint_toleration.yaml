plugin: TaintToleration
cases:
- line: 219
  name: a toleration must match key, value and effect
  nodes: {hard: {taints: ["team=ml:NoSchedule"]}, soft: {taints: ["team=ml:PreferNoSchedule"]}}
  fits: [soft]
  refuses: "node(s) had untolerated taint(s): team=ml:NoSchedule"
  then:
  - {pod: {tolerates: ["team=ml:NoSchedule"]}, fits: [hard, soft]}
  - {pod: {tolerates: ["team=web:NoSchedule"]}, fits: [soft]}
  - {pod: {tolerates: ["team:NoSchedule"]}, fits: [hard, soft]}
  - {pod: {tolerates: ["team=ml:NoExecute"]}, fits: [soft]}
  - {pod: {tolerates: ["team=ml:"]}, fits: [hard, soft]}
- line: 220
  name: Gt and Lt compare canonical integers
  features: {TaintTolerationComparisonOperators: true}
  nodes: &levels
    high: {taints: ["sla=950:NoSchedule"]}
    same: {taints: ["sla=900:NoSchedule"]}
    low: {taints: ["sla=800:NoSchedule"]}
    word: {taints: ["sla=gold:NoSchedule"]}
    padded: {taints: ["sla=0950:NoSchedule"]}
    huge: {taints: ["sla=9223372036854775808:NoSchedule"]}
  pod: {spec: {tolerations: [&above {key: sla, operator: Gt, value: "900"}]}}
  fits: [high]
  then: [{pod: {spec: {tolerations: [{<<: *above, operator: Lt}]}}, fits: [low]}]
- line: 220
  name: without the gate only the other tolerations count
  nodes: *levels
  pod: {spec: {tolerations: [*above, {key: sla, value: gold}]}}
  fits: [word]
  refuses: {high: feature TaintTolerationComparisonOperators is off}
- line: 221
  name: each untolerated PreferNoSchedule taint lowers the score
  nodes:
    a: {taints: ["hard:NoSchedule"]}
    b: {taints: ["old:PreferNoSchedule"]}
    c: {taints: ["old:PreferNoSchedule", "slow:PreferNoSchedule"]}
  pod: {tolerates: [":NoSchedule"]}
  scores: {a: 100, b: 50, c: 0}
  then:
  - {pod: {tolerates: [":NoSchedule", "old:"]}, scores: {a: 100, b: 100, c: 0}}
  - {pod: {tolerates: [":"]}, scores: {a: 100, b: 100, c: 100}}
- name: the pod wakes for its own tolerations and for taints, not for pods or heartbeats
  nodes: {a: {taints: ["one:NoSchedule", "two:NoSchedule"]}}
  pods: {web: {runs: a}}
  then:
  - {pods: {web: null}, wakes: false}
  - {nodes: {a: {status: {conditions: [{type: Ready, status: "True"}]}}}, wakes: false}
  - {pod: {tolerates: ["one:"]}, wakes: true, refuses: two}
  - {nodes: {a: {taints: []}}, wakes: true, fits: [a]}
- line: 222
  plugin: NodeUnschedulable
  name: a cordoned node takes only pods that tolerate the cordon
  nodes: {a: {closed: true}}
  refuses: node(s) were unschedulable
  then:
  - {nodes: {a: {closed: false}}, wakes: true, fits: [a]}
  - {nodes: {a: {closed: true}}, pod: {tolerates: ["node.kubernetes.io/unschedulable:NoSchedule"]}, fits: [a]}
