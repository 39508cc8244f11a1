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
    - message: "spec.resources.{{ . }} has no limit, which means 0, so no pod that needs {{ . }} can start: write limit: -1 for none"
      expression: "!object.?spec.?resources.?{{ . }}.hasValue() || has(object.spec.resources.{{ . }}.limit)"
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "dra.metadata" (dict "name" "dra-scheduler-queues") }}
spec:
  policyName: dra-scheduler-queues
  validationActions: [Warn]
{{- end }}
