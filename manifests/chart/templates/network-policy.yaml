{{- $policy := .Values.networkPolicy | default dict }}
{{- /* Policies add up, so ours would open what one of the administrator's has closed. It mirrors dra_cli/commands/install/target_cluster.py. */}}
{{- $isGuarded := false }}
{{- range (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace "").items }}
{{- $labels := omit (dig "spec" "podSelector" "matchLabels" dict .) "app.kubernetes.io/component" }}
{{- if and (ne .metadata.name "dra-scheduler-metrics") (has "Ingress" .spec.policyTypes) (not (without (values $labels) "dra-scheduler")) }}
{{- $isGuarded = true }}
{{- end }}
{{- end }}
{{- if and (dig "enabled" true $policy) (not $isGuarded) }}
# /metrics needs no login, and shows the queues, namespaces and usage of all teams.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-metrics" "namespace" .Release.Namespace) }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: dra-scheduler
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: http, protocol: TCP}
      from:
        - namespaceSelector:
            matchExpressions:
              {{- range list "dra-scheduler.dev/queue" .Values.tenants.namespaceLabel | uniq }}
              - {key: {{ . }}, operator: DoesNotExist}
              {{- end }}
        {{- with $policy.from }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
