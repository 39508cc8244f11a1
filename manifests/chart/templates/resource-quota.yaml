{{- $classes := list }}
{{- range concat (list .Values (.Values.view | default dict)) (values .Values.roles) (.Values.shards | default list) }}
{{- $class := (.pod | default dict).priorityClassName | default "" }}
{{- if hasPrefix "system-" $class }}{{ $classes = append $classes $class }}{{ end }}
{{- end }}
{{- if $classes }}
---
apiVersion: v1
kind: ResourceQuota
{{ include "dra.metadata" (dict "name" "dra-scheduler-critical-pods" "namespace" .Release.Namespace) }}
spec:
  # GKE admits pods of the system classes only where a quota covers them. It is to limit nobody in a shared namespace.
  hard:
    pods: 1M
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: {{ $classes | uniq | sortAlpha | toJson }}
{{- end }}
