- name: a pod that needs a feature is planned on the types that declare it
  types: {old: {}, new: {price: 2, spec: {declaredFeatures: [UserNamespacesHostNetworkSupport]}}}
  pods: {p: &needy {spec: {hostNetwork: true, hostUsers: false}}}
  makes: [{pods: [p], types: [new]}]
- name: no node is made for a pod whose feature no type declares
  types: {old: {}}
  pods: {p: *needy}
  refuses: {p: UserNamespacesHostNetworkSupport not in declaredFeatures}
- name: a comparing toleration opens a tainted pool
  features: {TaintTolerationComparisonOperators: true}
  pools: {low: {taints: ["sla=1:NoSchedule"], weight: 9}, high: {taints: ["sla=9:NoSchedule"]}}
  types: {t: {}}
  pods: {p: {spec: {tolerations: [{key: sla, operator: Gt, value: "5"}]}}}
  makes: [{pods: [p], pool: high}]
- name: the host port of a sidecar counts on a planned node
  types: {t: {}}
  pods: {p: {ports: [80]}, q: {spec: {initContainers: [{name: proxy, restartPolicy: Always, ports: [{containerPort: 80, hostPort: 80}]}]}}}
  makes: [{pods: [p]}, {pods: [q]}]
- name: the IPv6 wildcard takes its port on all addresses of a planned node
  types: {t: {}}
  pods: {p: {ports: [{hostPort: 80, hostIP: "::"}]}, q: {ports: [{hostPort: 80, hostIP: 10.0.0.1}]}}
  makes: [{pods: [p]}, {pods: [q]}]
- name: a node is planned for a network device that skips node operations
  features: &skipping {DRAOptionalNodeOperations: true}
  types: {new: {spec: &declares {declaredFeatures: [DRAOptionalNodeOperations]}}}
  slices: &network [{node: all, skips: ["*"], devices: [d]}]
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: no node is planned for such a device if it would lack the feature
  features: *skipping
  types: {old: {}}
  slices: *network
  pods: {p: {wants: [r]}}
  refuses: {p: DRAOptionalNodeOperations}
- name: an existing node keeps its devices that skip node operations in a plan
  features: *skipping
  types: {old: {}}
  nodes: {n1: {cpu: 1, status: *declares}}
  slices: [{node: n1, skips: ["*"], devices: [d]}]
  pods: {old: {runs: n1, deleting: true}, p: {wants: [r]}}
  joins: {n1: [p]}
