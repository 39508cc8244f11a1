# Device taints, rules that taint, tolerations, binding conditions.
- name: neither of two tainted devices is tolerated
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}, {name: d2, taints: [k=v:NoExecute]}]}]
  says: 2 matching devices left out for taints that are not tolerated
- name: one of two taints is not tolerated
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule, l=v:NoExecute]}]}]
  claims: [[{name: r0, tolerates: [k=v:NoSchedule]}]]
  says: 1 matching device left out for taints
- name: the tolerated device of two is taken, and the toleration with it
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}, {name: d2, taints: [k=v:NoExecute]}]}]
  claims: [[{name: r0, tolerates: [k=v:NoExecute]}]]
  gives: [[r0 d2 tolerates:k]]
- name: NoExecute needs more than a toleration of NoSchedule
  slices: [{devices: [{name: d1, taints: [k=v:NoExecute]}]}]
  claims: [[{name: r0, tolerates: [k=v:NoSchedule]}]]
  says: left out for taints
- name: a toleration without an effect tolerates all effects
  slices: [{devices: [{name: d1, taints: [k=v:NoExecute, k=v:NoSchedule]}]}]
  claims: [[{name: r0, tolerates: ['k:']}]]
  gives: [[r0 d1 tolerates:k]]
- name: a toleration without a key tolerates everything
  slices: [{devices: [{name: d1, taints: [k=v:NoExecute]}]}]
  claims: [[{name: r0, tolerates: [':']}]]
  gives: [['r0 d1 tolerates:']]
- name: a toleration of another value
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}]}]
  claims: [[{name: r0, tolerates: [k=w:NoSchedule]}]]
  says: left out for taints
- name: the effect None means nothing
  slices: [{devices: [{name: d1, taints: [k=v:None]}]}]
  gives: [[r0 d1]]
- name: an effect that nobody knows means nothing
  slices: [{devices: [{name: d1, taints: [k=v:PreferNot]}]}]
  gives: [[r0 d1]]
- name: both taints are tolerated
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule, l=v:NoExecute]}]}]
  claims: [[{name: r0, tolerates: [k=v:NoSchedule, l=v:NoExecute]}]]
  gives: [[r0 d1 tolerates:k tolerates:l]]
- name: taints while the feature is off
  features: {DRADeviceTaints: false}
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}]}]
  gives: [[r0 d1]]
- name: the only candidate of an alternative is tainted
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}]}]
  claims: [[{name: r0, first: [{name: x}]}]]
  says: left out for taints
- name: alternatives while taints are off
  features: {DRADeviceTaints: false}
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}]}]
  claims: [[{name: r0, first: [{name: x}]}]]
  gives: [[r0/x d1]]
- name: admin access does not get around taints
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}]}]
  claims: [[{name: r0, admin: true}]]
  says: left out for taints
- name: admin access while taints are off
  features: {DRADeviceTaints: false}
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}]}]
  claims: [[{name: r0, admin: true}]]
  gives: [[r0 d1 admin]]
- name: all with a tainted device
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}]}]
  claims: [[{name: r0, count: all}]]
  says: "some of them cannot be allocated (1 matching device left out for taints that are not tolerated: k=v:NoSchedule)"
- name: all while taints are off
  features: {DRADeviceTaints: false}
  slices: [{devices: [{name: d1, taints: [k=v:NoSchedule]}]}]
  claims: [[{name: r0, count: all}]]
  gives: [[r0 d1]]
- name: a rule taints one device of a pool
  rules: [[k=v:NoSchedule, {driver: a, pool: n1, device: d1}]]
  slices: [{devices: [d1, d2]}]
  claims: [[{name: r0, count: 1}]]
  gives: [[r0 d2]]
- name: a rule without a selector taints nothing
  rules: [[k=v:NoExecute, null]]
  slices: [{devices: [d1]}, {driver: b, devices: [d2]}]
  claims: [[{name: r0, class: any, count: all}]]
  gives: [[r0 d1, r0 d2]]
- name: a rule with an empty selector taints every device
  rules: [[k=v:NoExecute, {}]]
  slices: [{devices: [d1]}, {driver: b, devices: [d2]}]
  claims: [[{name: r0, class: any}]]
  says: 2 matching devices left out for taints
- name: a rule taints the devices of a driver, and a request tolerates it
  rules: [[k=v:NoExecute, {driver: a}]]
  slices: [{devices: [d1]}]
  claims: [[{name: r0, tolerates: [k=v:NoExecute]}]]
  gives: [[r0 d1 tolerates:k]]
- name: a rule for another pool
  rules: [[k=v:NoExecute, {pool: other}]]
  slices: [{devices: [d1]}]
  gives: [[r0 d1]]
- name: rules while their feature is off
  features: {DRADeviceTaintRules: false}
  rules: [[k=v:NoExecute, {}]]
  slices: [{devices: [d1]}]
  gives: [[r0 d1]]
- name: binding conditions are kept in the result
  slices: [{devices: [{name: d1, conditions: [Ready], failures: [Broken]}]}]
  gives: [[r0 d1 Ready Broken]]
- name: every device has its own binding conditions
  slices: [{devices: [{name: d1, conditions: [A]}, {name: d2, conditions: [B]}, {name: d3, failures: [C]}]}]
  claims: [[{name: r0, count: 3}]]
  gives: [[r0 d1 A, r0 d2 B, r0 d3 C]]
- name: a pool with binding conditions is searched last
  slices: [{pool: p1, devices: [{name: d1, conditions: [A]}]}, {pool: p2, devices: [d2]}]
  gives: [[r0 d2]]
- name: binding conditions while the feature is off
  features: {DRADeviceBindingConditions: false}
  slices: [{devices: [{name: d1, conditions: [A]}]}]
  says: 1 matching device left out, feature DRADeviceBindingConditions is off
- name: a partition with binding conditions
  slices: [{count: 2, counters: [[s, {m: 4}]]}, {count: 2, devices: [{name: d1, draws: {s: {m: 4}}, conditions: [A]}]}]
  gives: [[r0 d1 A]]
- name: two partitions with binding conditions
  slices:
  - {count: 2, counters: [[s, {m: 4}]]}
  - {count: 2, devices: [{name: d1, draws: {s: {m: 2}}, conditions: [A]}, {name: d2, draws: {s: {m: 2}}, conditions: [B]}]}
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d1 A, r0 d2 B]]
- name: some partitions have no binding conditions, and the order of the slice is kept
  slices:
  - {count: 2, counters: [[s, {m: 4}]]}
  - {count: 2, devices: [{name: d1, draws: {s: {m: 2}}, conditions: [A]}, {name: d2, draws: {s: {m: 2}}}]}
  gives: [[r0 d1 A]]
- name: slices of partitions with binding conditions go by name
  slices:
  - {name: s1, count: 3, counters: [[s, {m: 4}]]}
  - {name: s3, count: 3, devices: [{name: d1, draws: {s: {m: 2}}}]}
  - {name: s2, count: 3, devices: [{name: d2, draws: {s: {m: 2}}, conditions: [A]}]}
  gives: [[r0 d2 A]]
- name: of two partitions with binding conditions one is tainted
  slices:
  - {count: 2, counters: [[s, {m: 4}]]}
  - count: 2
    devices:
    - {name: d1, draws: {s: {m: 2}}, conditions: [A], taints: [k=v:NoSchedule]}
    - {name: d2, draws: {s: {m: 2}}, conditions: [B]}
  claims: [[{name: r0, count: 2}]]
  says: "needs 2 matching free devices (at most 1 free; 1 matching device left out for taints that are not tolerated: k=v:NoSchedule)"
- name: both partitions are had where the taint is tolerated
  slices:
  - {count: 2, counters: [[s, {m: 4}]]}
  - count: 2
    devices:
    - {name: d1, draws: {s: {m: 2}}, conditions: [A], taints: [k=v:NoSchedule]}
    - {name: d2, draws: {s: {m: 2}}, conditions: [B]}
  claims: [[{name: r0, count: 2, tolerates: [k=v:NoSchedule]}]]
  gives: [[r0 d1 tolerates:k A, r0 d2 tolerates:k B]]
