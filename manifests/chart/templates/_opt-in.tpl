{{/* Whether the policy for opting in is wanted. `helm upgrade --reuse-values` from 0.8.0 brings no `optIn`. */}}
{{- define "dra.optsIn" -}}
{{- if dig "enabled" true (.Values.optIn | default dict) }}yes{{ end -}}
{{- end }}

{{/* The options of that policy which are set, as the JSON of DRA_OPT_IN. */}}
{{- define "dra.optInTerms" -}}
{{- $terms := dict -}}
{{- range $key, $value := omit (.Values.optIn | default dict) "enabled" -}}
  {{- if $value }}{{ $_ := set $terms $key $value }}{{ end -}}
{{- end -}}
{{- if not $terms.allDevices -}}
  {{- $_ := unset $terms "resources" -}}
{{- else if and .Values.tenants.enabled (ne .Values.tenants.namespaceLabel "dra-scheduler.dev/queue") -}}
  {{- $_ := set $terms "tenantLabel" .Values.tenants.namespaceLabel -}}
{{- end -}}
{{- toJson $terms -}}
{{- end }}

{{/* A policy's variable `hasDevices`: whether the pod has a claim, or asks for one of the variable `resources`. */}}
{{- define "dra.deviceVariables" -}}
- name: devices
  expression: >-
    '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
- name: hasDevices
  expression: >-
    size(object.spec.?resourceClaims.orValue([])) > 0 ||
    (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
    [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
    asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
{{- end }}
