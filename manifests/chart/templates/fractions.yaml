{{- if .Values.fractions.enabled }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-fractions") }}
spec:
  {{- include "dra.fractionRequest" . | nindent 2 }}
    {{- include "dra.optionVariables" (dict "root" . "names" (list "tenantLabel")) | trim | nindent 4 }}
    {{- include "dra.fractionAndExemptVariables" "object" | nindent 4 }}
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
{{ include "dra.metadata" (dict "name" "dra-scheduler-fractions") }}
spec:
  policyName: dra-scheduler-fractions
  validationActions: [Deny]
{{- if include "dra.servesMutatingPolicies" . }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-fractions") }}
spec:
  # The policy for opting in, or a webhook, may set the scheduler's name later.
  reinvocationPolicy: IfNeeded
  {{- include "dra.fractionRequest" . | nindent 2 }}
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
{{ include "dra.metadata" (dict "name" "dra-scheduler-fractions") }}
spec:
  policyName: dra-scheduler-fractions
{{- end }}
{{- end }}
