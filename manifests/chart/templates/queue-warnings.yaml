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
        operations: [CREATE, UPDATE]
  validations:
    {{- range list "gpu" "cpu" "memory" }}
    - message: "spec.resources.{{ . }} has no limit and no quota, so no pod that needs {{ . }} can start: write a quota, or limit: -1"
      expression: >-
        !object.?spec.?resources.?{{ . }}.hasValue() || has(object.spec.resources.{{ . }}.limit) ||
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
