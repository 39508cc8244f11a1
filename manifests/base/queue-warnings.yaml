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
    - message: "spec.resources.gpu has no limit and no quota, so no pod that needs gpu can start: write a quota, or limit: -1"
      expression: >-
        !object.?spec.?resources.?gpu.hasValue() || has(object.spec.resources.gpu.limit) ||
        has(object.spec.resources.gpu.quota) && double(object.spec.resources.gpu.quota) != 0.0 ||
        object.spec.?deviceResources.orValue([]).exists(one, has(one.quota) && double(one.quota) != 0.0)
    - message: "spec.resources.cpu has no limit and no quota, so no pod that needs cpu can start: write a quota, or limit: -1"
      expression: >-
        !object.?spec.?resources.?cpu.hasValue() || has(object.spec.resources.cpu.limit) ||
        has(object.spec.resources.cpu.quota) && double(object.spec.resources.cpu.quota) != 0.0
    - message: "spec.resources.memory has no limit and no quota, so no pod that needs memory can start: write a quota, or limit: -1"
      expression: >-
        !object.?spec.?resources.?memory.hasValue() || has(object.spec.resources.memory.limit) ||
        has(object.spec.resources.memory.quota) && double(object.spec.resources.memory.quota) != 0.0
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
