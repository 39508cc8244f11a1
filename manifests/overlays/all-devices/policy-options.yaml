# Namespaces without the label are matched too.
- op: remove
  path: /spec/matchConstraints/namespaceSelector/matchExpressions/0
- op: replace
  path: /spec/variables/1
  value: {name: allDevices, expression: "true"}
