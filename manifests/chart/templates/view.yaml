{{- $view := .Values.view | default dict }}
{{- if $view.enabled }}
{{- $generated := .Files.Get "files/view.yaml" | fromYaml }}
{{- $selector := dict "app.kubernetes.io/name" "dra-view" }}
{{- $atHome := dict "name" "dra-view" "namespace" .Release.Namespace "labels" $selector }}
{{- $login := $view.login | default "token" }}
{{- $proxy := deepCopy ($view.proxy | default dict) }}
{{- $confined := fromYaml "{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}" }}
{{- $pod := deepCopy .Values.pod }}
{{- range $key, $value := $view.pod }}{{ $_ := set $pod $key $value }}{{ end }}
{{- if and (eq $login "headers") (not $proxy) }}
{{- fail "view.login=headers needs view.proxy: from outside the view's pod, anybody could send such headers" }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "dra.metadata" $atHome }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "dra.metadata" (dict "name" "dra-cluster-reader") }}
# All that the view shows. Bind it to those who may see everything.
rules:
  {{- range $group, $resources := $generated.reads }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ join ", " $resources }}]
    verbs: [list, watch]
  {{- end }}
---
{{ include "dra.binding" (dict "root" $ "name" "dra-cluster-reader" "account" "dra-view") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "dra.metadata" (dict "name" "dra-view") }}
# Reviews are questions, and store nothing.
rules:
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  {{- if eq $login "token" }}
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  {{- end }}
---
{{ include "dra.binding" (dict "root" $ "name" "dra-view") }}
---
apiVersion: v1
kind: Service
{{ include "dra.metadata" $atHome }}
spec:
  selector:
    {{- toYaml $selector | nindent 4 }}
  ports:
    - name: http
      port: 80
      targetPort: {{ if $proxy }}{{ (first $proxy.ports).containerPort }}{{ else }}8080{{ end }}
---
apiVersion: apps/v1
kind: Deployment
{{ include "dra.metadata" $atHome }}
spec:
  # Plots and past evictions are in its memory, so a second replica would show others.
  replicas: 1
  selector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- toYaml (merge (dict "app.kubernetes.io/part-of" "dra-scheduler") $selector ($pod.labels | default dict)) | nindent 8 }}
      {{- with $pod.annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: dra-view
      # The token reads the whole cluster, so the proxy does not get it.
      automountServiceAccountToken: false
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ toYaml . }}
        {{- end }}
      {{- end }}
      {{- range $key := list "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
      {{- with index $pod $key }}
      {{ $key }}:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      volumes:
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
        {{- with $pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      containers:
        - name: view
          image: {{ include "dra.image" $ }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [dra, ui]
          args:
            - --port=8080
            - --login={{ $login }}
            - {{ printf "--public-url=%s" (required "view.url must be the address that users open" $view.url) | quote }}
            {{- if not $proxy }}
            - --expose-to-network=$(POD_IP)
            {{- end }}
            {{- range $variable, $value := include "dra.settings" (dict "root" $ "role" "scheduler") | fromYaml }}
            {{- $flag := get $generated.flags $variable }}
            {{- if hasSuffix "=" $flag }}
            - {{ print $flag $value | quote }}
            {{- else if and $flag (eq (toString $value) "true") }}
            - {{ $flag }}
            {{- end }}
            {{- end }}
            {{- range $view.args }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            {{- with $pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- if not $proxy }}
          ports:
            - name: http
              containerPort: 8080
          readinessProbe:
            tcpSocket:
              port: http
          {{- end }}
          {{- with $view.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - name: account
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
            {{- with $pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          securityContext:
            {{- toYaml $confined | nindent 12 }}
        {{- if $proxy }}
        - {{ mergeOverwrite (dict "name" "proxy" "securityContext" $confined) $proxy | toYaml | nindent 10 | trim }}
        {{- end }}
{{- end }}
