# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-fractions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # The policy for opting in, or a webhook, may set the scheduler's name later.
  reinvocationPolicy: IfNeeded
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    - name: scheduler-name
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"] || object.spec.schedulerName == 'default-scheduler'
    - name: annotated
      expression: >-
        ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices'].exists(key, object.metadata.?annotations[key].orValue('') != '')
  variables:
    - name: ours
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"] || object.spec.schedulerName != 'default-scheduler'
    - name: isGuest
      expression: >-
        object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true'
    - name: container
      expression: string(object.metadata.?annotations['gpu-fraction-container-name'].orValue(''))
    - name: count
      expression: string(object.metadata.?annotations['gpu-fraction-num-devices'].orValue(''))
    - name: fraction
      expression: string(object.metadata.?annotations['gpu-fraction'].orValue(''))
    - name: memory
      expression: string(object.metadata.?annotations['gpu-memory'].orValue(''))
    - name: containers
      expression: object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])
    # As a message quotes them: short, and on one line.
    - name: shown
      expression: >-
        [variables.fraction, variables.memory, variables.count, variables.container].map(text,
        "'" + (size(text) > 63 ? text.substring(0, 63) : text).replace('\n', '\\n') + "'")
    - name: problem
      expression: >-
        !variables.fraction.matches('^(0?[.]0*[1-9][0-9]*)?$') || !variables.fraction.matches('^(0?[.].{1,18})?$') ?
        'annotation gpu-fraction: expected a decimal number above 0 and below 1, such as 0.5, got ' + variables.shown[0] :
        !variables.memory.matches('^([1-9][0-9]{0,8})?$') ?
        'annotation gpu-memory: expected a whole number of MiB above 0, such as 2000, got ' + variables.shown[1] :
        !variables.count.matches('^([1-9]|[12][0-9]|3[0-2])?$') ?
        'annotation gpu-fraction-num-devices: expected a whole number from 1 to 32, got ' + variables.shown[2] :
        variables.fraction == '' && variables.memory == '' ?
        'expected the annotation gpu-fraction or gpu-memory, got only gpu-fraction-num-devices' :
        variables.fraction != '' && variables.memory != '' ?
        'expected the annotation gpu-fraction or gpu-memory, got both' :
        variables.containers.exists(one,
        one.?resources.limits['nvidia.com/gpu'].hasValue() || one.?resources.requests['nvidia.com/gpu'].hasValue()) ?
        'expected the annotation ' + (variables.memory == '' ? 'gpu-fraction' : 'gpu-memory') + ' or a request for nvidia.com/gpu, got both' :
        variables.container != '' && !variables.containers.exists(one, one.?name.orValue('') == variables.container) ?
        'annotation gpu-fraction-container-name: expected a container of the pod, got ' + variables.shown[3] : ''
    - name: template
      expression: >-
        (variables.fraction == '' ? 'gpu-memory-' + variables.memory :
        'gpu-fraction-' + (variables.fraction.startsWith('.') ? '0' : '') + variables.fraction) +
        (variables.count in ['', '1'] ? '' : '-x' + variables.count)
    - name: list
      expression: >-
        object.spec.?initContainers.orValue([]).exists(one, one.name == variables.container) ? 'initContainers' : 'containers'
    - name: candidates
      expression: >-
        variables.list == 'containers' ? object.spec.containers : object.spec.initContainers
    - name: index
      expression: >-
        variables.container == '' ? 0 : variables.candidates.map(one, string(one.name)).indexOf(variables.container)
    - name: claims
      expression: variables.candidates[variables.index].?resources.claims.orValue([])
    - name: path
      expression: >-
        '/spec/' + variables.list + '/' + string(variables.index)
    - name: env
      expression: variables.candidates[variables.index].?env.orValue([])
    # As under KAI. With gpu-memory the part depends on the card, which is not chosen yet.
    - name: portion
      expression: >-
        variables.env.exists(one, one.?name.orValue('') == 'GPU_PORTION') ? '' :
        (variables.fraction.startsWith('.') ? '0' : '') + variables.fraction
  mutations:
    # An ApplyConfiguration would fail for a pod that lists a variable or a port twice.
    # A malformed request is left to the validating policy, whose message is clear.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.ours || variables.isGuest || variables.problem != '' || size(object.spec.?containers.orValue([])) == 0 ||
          object.spec.?resourceClaims.orValue([]).exists(one, one.?name.orValue('') == 'gpu-fraction') ? [] :
          (has(object.spec.resourceClaims) ? [] : [JSONPatch{op: 'add', path: '/spec/resourceClaims', value: []}]) +
          [JSONPatch{op: 'add', path: '/spec/resourceClaims/-',
          value: {'name': 'gpu-fraction', 'resourceClaimTemplateName': string(variables.template)}}] +
          (size(variables.claims) > 0 ? [] : [JSONPatch{op: 'add', path: variables.path + '/resources/claims', value: []}]) +
          (variables.claims.exists(one, one.?name.orValue('') == 'gpu-fraction') ? [] :
          [JSONPatch{op: 'add', path: variables.path + '/resources/claims/-', value: {'name': 'gpu-fraction'}}]) +
          (variables.portion == '' ? [] :
          (size(variables.env) > 0 ? [] : [JSONPatch{op: 'add', path: variables.path + '/env', value: []}]) +
          [JSONPatch{op: 'add', path: variables.path + '/env/-',
          value: {'name': 'GPU_PORTION', 'value': string(variables.portion)}}])
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-fractions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-fractions
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-fractions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    - name: scheduler-name
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"] || object.spec.schedulerName == 'default-scheduler'
    - name: annotated
      expression: >-
        ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices'].exists(key, object.metadata.?annotations[key].orValue('') != '')
  variables:
    - name: ours
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"] || object.spec.schedulerName != 'default-scheduler'
    - name: isGuest
      expression: >-
        object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true'
    - name: container
      expression: string(object.metadata.?annotations['gpu-fraction-container-name'].orValue(''))
    - name: count
      expression: string(object.metadata.?annotations['gpu-fraction-num-devices'].orValue(''))
    - name: fraction
      expression: string(object.metadata.?annotations['gpu-fraction'].orValue(''))
    - name: memory
      expression: string(object.metadata.?annotations['gpu-memory'].orValue(''))
    - name: containers
      expression: object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])
    # As a message quotes them: short, and on one line.
    - name: shown
      expression: >-
        [variables.fraction, variables.memory, variables.count, variables.container].map(text,
        "'" + (size(text) > 63 ? text.substring(0, 63) : text).replace('\n', '\\n') + "'")
    - name: problem
      expression: >-
        !variables.fraction.matches('^(0?[.]0*[1-9][0-9]*)?$') || !variables.fraction.matches('^(0?[.].{1,18})?$') ?
        'annotation gpu-fraction: expected a decimal number above 0 and below 1, such as 0.5, got ' + variables.shown[0] :
        !variables.memory.matches('^([1-9][0-9]{0,8})?$') ?
        'annotation gpu-memory: expected a whole number of MiB above 0, such as 2000, got ' + variables.shown[1] :
        !variables.count.matches('^([1-9]|[12][0-9]|3[0-2])?$') ?
        'annotation gpu-fraction-num-devices: expected a whole number from 1 to 32, got ' + variables.shown[2] :
        variables.fraction == '' && variables.memory == '' ?
        'expected the annotation gpu-fraction or gpu-memory, got only gpu-fraction-num-devices' :
        variables.fraction != '' && variables.memory != '' ?
        'expected the annotation gpu-fraction or gpu-memory, got both' :
        variables.containers.exists(one,
        one.?resources.limits['nvidia.com/gpu'].hasValue() || one.?resources.requests['nvidia.com/gpu'].hasValue()) ?
        'expected the annotation ' + (variables.memory == '' ? 'gpu-fraction' : 'gpu-memory') + ' or a request for nvidia.com/gpu, got both' :
        variables.container != '' && !variables.containers.exists(one, one.?name.orValue('') == variables.container) ?
        'annotation gpu-fraction-container-name: expected a container of the pod, got ' + variables.shown[3] : ''
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    # A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
    - name: resourceNames
      expression: >-
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).map(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
        asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
    # Beside a request for a GPU, such an annotation may be just a note.
    - name: needsFraction
      expression: >-
        ['gpu-fraction', 'gpu-memory'].exists(key, object.?metadata.?annotations[?key].orValue('') != '') &&
        !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
    - name: isTenant
      expression: >-
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
    # by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
        (object.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        variables.resourceNames.exists(names, names.exists(name,
        name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
  validations:
    - expression: >-
        !variables.ours || variables.isGuest || variables.problem == ''
      messageExpression: variables.problem
      message: the annotations that ask for a fraction of a GPU are malformed
    - expression: >-
        !variables.needsFraction || !variables.ours && variables.exempt ||
        object.spec.?resourceClaims.orValue([]).exists(one, one.name == 'gpu-fraction')
      message: >-
        this pod would get no GPU for its annotation gpu-fraction or gpu-memory, which needs Kubernetes 1.36 and a pod that
        dra-scheduler places. Ask for the GPU by a ResourceClaimTemplate instead. If another program serves the annotation,
        label the namespace with dra-scheduler.dev/exempt=true
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-fractions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-fractions
  validationActions: [Deny]
