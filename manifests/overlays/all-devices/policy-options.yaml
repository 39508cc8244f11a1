# Namespaces without the label are matched too.
- op: remove
  path: /spec/matchConstraints/namespaceSelector/matchExpressions/0
- op: replace
  path: /spec/variables/1
  value: {name: allDevices, expression: "true"}
# It waits until a scheduler has been ready.
- op: add
  path: /spec/paramKind
  value: {apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding}
- op: replace
  path: /spec/variables/6
  value:
    name: ready
    expression: >-
      params == null || params.metadata.generation > 1 || params.metadata.?annotations['dra-scheduler.dev/scheduler-ready'].hasValue()
