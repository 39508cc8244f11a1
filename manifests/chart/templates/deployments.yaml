{{- $scheduler := include "dra.settings" (dict "root" $ "role" "scheduler") | fromYaml }}
{{- if and .Values.roles.scheduler.enabled (not .Values.roles.podgroups.enabled) (ne (toString $scheduler.DRA_GROUPING) "false") }}
{{- fail "gangs would wait for the role podgroups: enable it, or set settings.DRA_GROUPING=false" }}
{{- end }}
{{- range $name, $role := .Values.roles }}
{{- if $role.enabled }}
---
{{ include "dra.deployment" (dict "root" $ "role" $name "bootstrap" false) }}
{{- if gt (int $role.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "dra.metadata" (dict "name" (printf "dra-%s" $name) "namespace" $.Release.Namespace) }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: dra-scheduler
      app.kubernetes.io/component: {{ $name }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.soleScheduler.enabled }}
{{- if not .Values.roles.scheduler.enabled }}
{{- fail "soleScheduler needs roles.scheduler.enabled" }}
{{- end }}
---
{{ include "dra.deployment" (dict "root" $ "role" "scheduler" "bootstrap" true) }}
{{- end }}
