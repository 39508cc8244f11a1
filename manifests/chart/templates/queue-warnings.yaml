{{- if (.Values.queueWarnings).enabled }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-queues") }}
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
    {{- range $field, $least := dict "quota" "!= 0.0" "limit" ">= 0.0" }}
    - name: {{ $field }}sLeftOut
      expression: >-
        object == null || oldObject == null ? [] :
        {{- range list "gpu" "cpu" "memory" }}
        (oldObject.?spec.?resources.?{{ . }}.?{{ $field }}.hasValue() &&
        double(oldObject.spec.resources.{{ . }}.{{ $field }}) {{ $least }} &&
        !object.?spec.?resources.?{{ . }}.?{{ $field }}.hasValue() ? ['{{ . }}'] : []) +
        {{- end }}
        variables.before.filter(old, has(old.{{ $field }}) && double(old.{{ $field }}) {{ $least }} &&
        !variables.after.exists(one, one.name == old.name && has(one.{{ $field }}))).map(old, string(old.name))
    {{- end }}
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
    {{- range $name, $unit := dict "cpu" "millicores" "memory" "MB" }}
    - message: "spec.resources.{{ $name }} is in {{ $unit }}, and has an amount below 1000"
      expression: >-
        object == null ||
        [object.?spec.?resources.?{{ $name }}.?quota, object.?spec.?resources.?{{ $name }}.?limit].all(amount,
        !amount.hasValue() || double(amount.value()) <= 0.0 || double(amount.value()) >= 1000.0)
    {{- end }}
    {{- range list "gpu" "cpu" "memory" }}
    - message: "spec.resources.{{ . }} has no limit and no quota, so no pod that needs {{ . }} can start: write a quota, or limit: -1"
      expression: >-
        object == null || !object.?spec.?resources.?{{ . }}.hasValue() || has(object.spec.resources.{{ . }}.limit) ||
        has(object.spec.resources.{{ . }}.quota) && double(object.spec.resources.{{ . }}.quota) != 0.0
        {{- if eq . "gpu" }} ||
        object.spec.?deviceResources.orValue([]).exists(one, has(one.quota) && double(one.quota) != 0.0)
        {{- end }}
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "dra.metadata" (dict "name" "dra-scheduler-queues") }}
spec:
  policyName: dra-scheduler-queues
  validationActions: [Warn]
{{- end }}
