# Generated from manifests/chart by `python -m dra_manifests`.
# Kubernetes counts each evicted pod against the Job's backoffLimit, so one eviction of a gang would fail it for good.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-jobs
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  failurePolicy: Ignore
  # A webhook may set the scheduler's name later.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [jobs]
  matchConditions:
    - name: of-a-user
      expression: >-
        object.metadata.?ownerReferences.orValue([]).all(one, !one.?controller.orValue(false) || one.?kind.orValue('') == 'CronJob')
  variables:
    - name: names
      expression: >-
        ["dra-scheduler"]
    - name: allDevices
      expression: >-
        true
    - name: fractions
      expression: >-
        true
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    - name: tenants
      expression: >-
        true
    - name: job
      expression: >-
        object.spec
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(variables.job.template.spec.?resourceClaims.orValue([])) > 0 ||
        (variables.job.template.spec.?initContainers.orValue([]) + variables.job.template.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    # A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
    - name: resourceNames
      expression: >-
        (variables.job.template.spec.?initContainers.orValue([]) + variables.job.template.spec.?containers.orValue([])).map(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
        asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
    # Beside a request for a GPU, such an annotation may be just a note.
    - name: needsFraction
      expression: >-
        ['gpu-fraction', 'gpu-memory'].exists(key, variables.job.template.?metadata.?annotations[?key].orValue('') != '') &&
        !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
    - name: isTenant
      expression: >-
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
    # by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
        (variables.job.template.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        variables.resourceNames.exists(names, names.exists(name,
        name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
    # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
    - name: asks
      expression: >-
        variables.hasDevices || has(variables.job.template.spec.schedulingGroup)
    # The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
    - name: isOperator
      expression: >-
        variables.job.template.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
    # Pods of a tenant or a queue stay under its quota.
    - name: mark
      expression: >-
        variables.job.template.spec.?schedulerName.orValue('default-scheduler') != 'default-scheduler' || request.namespace == 'kube-system' ||
        variables.isOperator || variables.exempt ? '' :
        namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ||
        variables.fractions && variables.needsFraction ||
        (variables.tenants || variables.allDevices) && variables.isTenant && variables.asks ? 'opted-in' :
        !variables.allDevices || variables.job.template.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
        variables.job.template.?metadata.?labels[?'kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
    # Guests are evicted too.
    - name: ours
      expression: >-
        variables.job.template.spec.?schedulerName.orValue('default-scheduler') in variables.names || variables.mark != ''
    # The API server refuses a podFailurePolicy beside restartPolicy OnFailure.
    - name: acceptsRetries
      expression: >-
        variables.job.template.spec.?restartPolicy.orValue('') == 'Never' &&
        variables.job.?backoffLimit.orValue(6) > 0 && variables.job.?backoffLimitPerIndex.orValue(1) > 0
  mutations:
    # The API server allows no other podReplacementPolicy beside a podFailurePolicy, and has filled in its default already.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          has(object.spec.podFailurePolicy) || !variables.acceptsRetries || !variables.ours ? [] :
          [JSONPatch{op: 'add', path: '/spec/podReplacementPolicy', value: 'Failed'},
          JSONPatch{op: 'add', path: '/spec/podFailurePolicy', value: {'rules': [
          {'action': dyn('Ignore'), 'onPodConditions': dyn([{'type': 'DisruptionTarget', 'status': 'True'}])}]}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-jobs
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-jobs
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-jobs
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [jobs, cronjobs]
      - apiGroups: [jobset.x-k8s.io]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [jobsets]
  matchConditions:
    - name: of-a-user
      expression: >-
        object.metadata.?ownerReferences.orValue([]).all(one, !one.?controller.orValue(false) || one.?kind.orValue('') == 'CronJob')
    - name: has-jobs
      expression: >-
        request.resource.resource != 'jobsets' || size(object.spec.?replicatedJobs.orValue([])) > 0
  variables:
    - name: addsRule
      expression: >-
        true
    - name: kind
      expression: request.resource.resource
    - name: names
      expression: >-
        ["dra-scheduler"]
    - name: allDevices
      expression: >-
        true
    - name: fractions
      expression: >-
        true
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    - name: tenants
      expression: >-
        true
    - name: job
      expression: >-
        variables.kind == 'jobs' ? object.spec : variables.kind == 'cronjobs' ? object.spec.jobTemplate.spec :
        object.spec.replicatedJobs[size(object.spec.replicatedJobs) - 1].template.spec
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(variables.job.template.spec.?resourceClaims.orValue([])) > 0 ||
        (variables.job.template.spec.?initContainers.orValue([]) + variables.job.template.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    # A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
    - name: resourceNames
      expression: >-
        (variables.job.template.spec.?initContainers.orValue([]) + variables.job.template.spec.?containers.orValue([])).map(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
        asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
    # Beside a request for a GPU, such an annotation may be just a note.
    - name: needsFraction
      expression: >-
        ['gpu-fraction', 'gpu-memory'].exists(key, variables.job.template.?metadata.?annotations[?key].orValue('') != '') &&
        !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
    - name: isTenant
      expression: >-
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
    # by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
        (variables.job.template.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        variables.resourceNames.exists(names, names.exists(name,
        name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
    # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
    - name: asks
      expression: >-
        variables.hasDevices || has(variables.job.template.spec.schedulingGroup)
    # The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
    - name: isOperator
      expression: >-
        variables.job.template.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
    # Pods of a tenant or a queue stay under its quota.
    - name: mark
      expression: >-
        variables.job.template.spec.?schedulerName.orValue('default-scheduler') != 'default-scheduler' || request.namespace == 'kube-system' ||
        variables.isOperator || variables.exempt ? '' :
        namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ||
        variables.fractions && variables.needsFraction ||
        (variables.tenants || variables.allDevices) && variables.isTenant && variables.asks ? 'opted-in' :
        !variables.allDevices || variables.job.template.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
        variables.job.template.?metadata.?labels[?'kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
    # Guests are evicted too.
    - name: ours
      expression: >-
        variables.job.template.spec.?schedulerName.orValue('default-scheduler') in variables.names || variables.mark != ''
    # The API server refuses a podFailurePolicy beside restartPolicy OnFailure.
    - name: acceptsRetries
      expression: >-
        variables.job.template.spec.?restartPolicy.orValue('') == 'Never' &&
        variables.job.?backoffLimit.orValue(6) > 0 && variables.job.?backoffLimitPerIndex.orValue(1) > 0
    - name: isSafe
      expression: >-
        has(variables.job.podFailurePolicy) || !variables.ours || variables.kind == 'jobsets' && has(object.spec.failurePolicy) ||
        variables.kind == 'cronjobs' && variables.addsRule && variables.acceptsRetries
  validations:
    - expression: variables.isSafe
      message: >-
        an eviction counts as a failure, and can end this Job for good. To prevent that, set restartPolicy: Never and
        podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-jobs
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-jobs
  validationActions: [Warn]
