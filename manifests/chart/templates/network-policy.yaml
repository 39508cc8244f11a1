{{- $policy := .Values.networkPolicy | default dict }}
{{- if dig "enabled" true $policy }}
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
