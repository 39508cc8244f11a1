{{- if .Values.service.enabled }}
apiVersion: v1
kind: Service
{{ include "dra.metadata" (dict "name" "dra-scheduler-metrics" "namespace" .Release.Namespace) }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  # Every replica has metrics of its own, also one that is not ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: dra-scheduler
  ports:
    - name: http
      port: 8080
      targetPort: http
{{- end }}
