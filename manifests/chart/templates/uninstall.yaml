{{- define "dra.uninstallMetadata" -}}
{{ include "dra.metadata" (dict "name" "dra-uninstall" "namespace" .namespace) }}
  annotations:
    # Any earlier, the operator would mark the nodes again. The rights exist only while the Job runs.
    helm.sh/hook: post-delete
    helm.sh/hook-weight: {{ quote .weight }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
{{- end }}
{{- if include "dra.hasUninstallHook" . }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "dra.uninstallMetadata" (dict "namespace" .Release.Namespace "weight" 0) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "dra.uninstallMetadata" (dict "weight" 0) }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, patch]
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
{{ include "dra.uninstallMetadata" (dict "weight" 1) }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-uninstall
subjects:
  - kind: ServiceAccount
    name: dra-uninstall
    namespace: {{ toYaml .Release.Namespace }}
---
apiVersion: batch/v1
kind: Job
{{ include "dra.uninstallMetadata" (dict "namespace" .Release.Namespace "weight" 2) }}
spec:
  # Less than Helm waits.
  activeDeadlineSeconds: 240
  template:
    spec:
      serviceAccountName: dra-uninstall
      restartPolicy: Never
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ toYaml . }}
        {{- end }}
      {{- end }}
      {{- if .Values.soleScheduler.enabled }}
      # No scheduler is left.
      nodeName: {{ toYaml .Values.soleScheduler.nodeName }}
      {{- else }}
      {{- range $key := list "nodeSelector" "tolerations" "affinity" }}
      {{- with index $.Values.pod $key }}
      {{ $key }}:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: unmark
          image: {{ include "dra.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [--unmark-nodes]
          {{- with .Values.pod.env }}
          env:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
{{- end }}
