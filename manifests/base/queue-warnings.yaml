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
        operations: [CREATE, UPDATE, DELETE]
  variables:
    - name: before
      expression: "oldObject == null ? [] : oldObject.?spec.?deviceResources.orValue([])"
    - name: after
      expression: "object == null ? [] : object.?spec.?deviceResources.orValue([])"
    - name: undefined
      expression: >-
        variables.before.filter(old, (has(old.nodeSelector) || has(old.selectors) || has(old.deviceClasses)) &&
        !variables.after.exists(one, one.name == old.name &&
        (has(one.nodeSelector) || has(one.selectors) || has(one.deviceClasses)))).map(old, old.name)
    - name: limitsLeftOut
      expression: >-
        object == null || oldObject == null ? [] :
        (oldObject.?spec.?resources.?gpu.?limit.hasValue() &&
        double(oldObject.spec.resources.gpu.limit) >= 0.0 &&
        !object.?spec.?resources.?gpu.?limit.hasValue() ? ['gpu'] : []) +
        (oldObject.?spec.?resources.?cpu.?limit.hasValue() &&
        double(oldObject.spec.resources.cpu.limit) >= 0.0 &&
        !object.?spec.?resources.?cpu.?limit.hasValue() ? ['cpu'] : []) +
        (oldObject.?spec.?resources.?memory.?limit.hasValue() &&
        double(oldObject.spec.resources.memory.limit) >= 0.0 &&
        !object.?spec.?resources.?memory.?limit.hasValue() ? ['memory'] : []) +
        variables.before.filter(old, has(old.limit) && double(old.limit) >= 0.0 &&
        !variables.after.exists(one, one.name == old.name && has(one.limit))).map(old, string(old.name))
    - name: quotasLeftOut
      expression: >-
        object == null || oldObject == null ? [] :
        (oldObject.?spec.?resources.?gpu.?quota.hasValue() &&
        double(oldObject.spec.resources.gpu.quota) != 0.0 &&
        !object.?spec.?resources.?gpu.?quota.hasValue() ? ['gpu'] : []) +
        (oldObject.?spec.?resources.?cpu.?quota.hasValue() &&
        double(oldObject.spec.resources.cpu.quota) != 0.0 &&
        !object.?spec.?resources.?cpu.?quota.hasValue() ? ['cpu'] : []) +
        (oldObject.?spec.?resources.?memory.?quota.hasValue() &&
        double(oldObject.spec.resources.memory.quota) != 0.0 &&
        !object.?spec.?resources.?memory.?quota.hasValue() ? ['memory'] : []) +
        variables.before.filter(old, has(old.quota) && double(old.quota) != 0.0 &&
        !variables.after.exists(one, one.name == old.name && has(one.quota))).map(old, string(old.name))
  validations:
    - expression: size(variables.undefined) == 0
      messageExpression: >-
        'this removes the definition of ' + variables.undefined.map(name, string(name)).join(', ') +
        ': if a Queue still names it and none defines it, the old one stays in force and VALID turns False'
    - expression: size(variables.quotasLeftOut) == 0
      messageExpression: >-
        'this leaves out the quota of ' + variables.quotasLeftOut.join(', ') +
        ': a queue with running pods keeps the old one, and an idle queue loses it. To end a quota, write quota: 0'
    - expression: size(variables.limitsLeftOut) == 0
      messageExpression: >-
        'this leaves out the limit of ' + variables.limitsLeftOut.join(', ') + ': if you mean no limit, write limit: -1'
    - message: 'this leaves out parentQueue, so the queue leaves its parent: if you mean that, write parentQueue: ""'
      expression: >-
        object == null || oldObject == null || oldObject.?spec.?parentQueue.orValue('') == '' ||
        object.?spec.?parentQueue.hasValue()
    - message: "spec.resources.cpu is in millicores, and has an amount below 1000"
      expression: >-
        object == null ||
        [object.?spec.?resources.?cpu.?quota, object.?spec.?resources.?cpu.?limit].all(amount,
        !amount.hasValue() || double(amount.value()) <= 0.0 || double(amount.value()) >= 1000.0)
    - message: "spec.resources.memory is in MB, and has an amount below 1000"
      expression: >-
        object == null ||
        [object.?spec.?resources.?memory.?quota, object.?spec.?resources.?memory.?limit].all(amount,
        !amount.hasValue() || double(amount.value()) <= 0.0 || double(amount.value()) >= 1000.0)
    - message: "spec.resources.gpu has no limit and no quota, so no pod that needs gpu can start: write a quota, or limit: -1"
      expression: >-
        object == null || !object.?spec.?resources.?gpu.hasValue() || has(object.spec.resources.gpu.limit) ||
        has(object.spec.resources.gpu.quota) && double(object.spec.resources.gpu.quota) != 0.0 ||
        object.spec.?deviceResources.orValue([]).exists(one, has(one.quota) && double(one.quota) != 0.0)
    - message: "spec.resources.cpu has no limit and no quota, so no pod that needs cpu can start: write a quota, or limit: -1"
      expression: >-
        object == null || !object.?spec.?resources.?cpu.hasValue() || has(object.spec.resources.cpu.limit) ||
        has(object.spec.resources.cpu.quota) && double(object.spec.resources.cpu.quota) != 0.0
    - message: "spec.resources.memory has no limit and no quota, so no pod that needs memory can start: write a quota, or limit: -1"
      expression: >-
        object == null || !object.?spec.?resources.?memory.hasValue() || has(object.spec.resources.memory.limit) ||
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
