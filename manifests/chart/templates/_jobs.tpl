{{/* What both policies for Jobs read. `job` is the expression for the spec of the Job. */}}
{{- define "dra.jobVariables" -}}
- name: names
  expression: >-
    {{ include "dra.schedulerNames" .root }}
{{- include "dra.optionVariables" (dict "root" .root "names" (list "allDevices" "fractions" "resources" "tenantLabel" "tenants")) }}
- name: job
  expression: >-
    {{- .job | nindent 4 }}
{{ include "dra.markVariables" "variables.job.template" }}
# Guests are evicted too.
- name: ours
  expression: >-
    variables.job.template.spec.?schedulerName.orValue('default-scheduler') in variables.names || variables.mark != ''
# The API server refuses a podFailurePolicy beside restartPolicy OnFailure.
- name: acceptsRetries
  expression: >-
    variables.job.template.spec.?restartPolicy.orValue('') == 'Never' &&
    variables.job.?backoffLimit.orValue(6) > 0 && variables.job.?backoffLimitPerIndex.orValue(1) > 0
{{- end }}

{{/* Other controllers, such as JobSet's, rely on the failure of their Jobs. */}}
{{- define "dra.isUsersJob" -}}
- name: of-a-user
  expression: >-
    object.metadata.?ownerReferences.orValue([]).all(one, !one.?controller.orValue(false) || one.?kind.orValue('') == 'CronJob')
{{- end }}
