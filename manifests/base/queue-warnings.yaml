# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-queues
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [scheduling.run.ai]
        apiVersions: [v2]
        resources: [queues]
        operations: [CREATE, UPDATE]
  validations:
    - message: "spec.resources.gpu has no limit, which means 0, so no pod that needs gpu can start: write limit: -1 for none"
      expression: "!object.?spec.?resources.?gpu.hasValue() || has(object.spec.resources.gpu.limit)"
    - message: "spec.resources.cpu has no limit, which means 0, so no pod that needs cpu can start: write limit: -1 for none"
      expression: "!object.?spec.?resources.?cpu.hasValue() || has(object.spec.resources.cpu.limit)"
    - message: "spec.resources.memory has no limit, which means 0, so no pod that needs memory can start: write limit: -1 for none"
      expression: "!object.?spec.?resources.?memory.hasValue() || has(object.spec.resources.memory.limit)"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-queues
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-queues
  validationActions: [Warn]
