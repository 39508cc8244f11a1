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
