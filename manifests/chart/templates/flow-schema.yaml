{{- if .Values.flowSchema.enabled }}
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
{{ include "dra.metadata" (dict "name" "dra-scheduler-leases") }}
spec:
  # Otherwise a renewal queues with the requests of all service accounts, and overload costs the leadership.
  priorityLevelConfiguration:
    name: {{ .Values.flowSchema.priorityLevel }}
  # After Kubernetes' own leader election (100 and 200), before its catch-all for service accounts (9000).
  matchingPrecedence: 250
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            namespace: {{ toYaml .Release.Namespace }}
            name: "*"
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: [get, create, update]
          namespaces: [{{ toYaml .Release.Namespace }}]
{{- end }}
