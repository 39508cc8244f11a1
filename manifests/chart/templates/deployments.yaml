{{- $scheduler := include "dra.settings" (dict "root" $ "role" "scheduler") | fromYaml }}
{{- if and .Values.roles.scheduler.enabled (not .Values.roles.podgroups.enabled) (ne (toString $scheduler.DRA_GROUPING) "false") }}
{{- fail "gangs would wait for the role podgroups: enable it, or set settings.DRA_GROUPING=false" }}
{{- end }}
{{- $names := list }}
{{- range .Values.shards }}
{{- if has .name $names }}{{ fail (printf "shards: the name %s is there twice" .name) }}{{ end }}
{{- $names = append $names .name }}
{{- end }}
{{- if and .Values.shards (not .Values.roles.scheduler.enabled) }}
{{- fail "shards need roles.scheduler.enabled" }}
{{- end }}
{{- range $roleName, $role := .Values.roles }}
{{- range $shard := ternary (prepend ($.Values.shards | default list) dict) (list dict) (eq $roleName "scheduler") }}
{{- if $role.enabled }}
{{- $name := ternary $roleName (printf "%s-%s" $roleName (toString $shard.name)) (empty $shard) }}
---
{{ include "dra.deployment" (dict "root" $ "role" $roleName "shard" $shard "bootstrap" false) }}
{{- if gt (int (dig "replicas" $role.replicas $shard)) 1 }}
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
{{- end }}
{{- if .Values.soleScheduler.enabled }}
{{- if not .Values.roles.scheduler.enabled }}
{{- fail "soleScheduler needs roles.scheduler.enabled" }}
{{- end }}
---
{{ include "dra.deployment" (dict "root" $ "role" "scheduler" "bootstrap" true) }}
{{- end }}
