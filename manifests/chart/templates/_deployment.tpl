{{/* The Deployment of `role`, or of its `shard`; with `bootstrap`, the replica of the scheduler that needs no scheduler. */}}
{{- define "dra.deployment" -}}
{{- $values := .root.Values -}}
{{- $role := index $values.roles .role -}}
{{- $shard := .shard | default dict -}}
{{- $component := ternary .role (printf "%s-%s" .role (toString $shard.name)) (empty $shard) -}}
{{- $pod := deepCopy $values.pod -}}
{{- range $key, $value := $role.pod }}{{ $_ := set $pod $key $value }}{{ end -}}
{{- range $key, $value := $shard.pod }}{{ $_ := set $pod $key $value }}{{ end -}}
{{- $volumes := list -}}
{{- if and (eq .role "cluster-api") $values.clusterApi.kubeconfigSecret -}}
  {{- $volumes = append $volumes (dict "name" "management-cluster" "secret" (dict "secretName" $values.clusterApi.kubeconfigSecret)) -}}
{{- end -}}
{{- if eq .role "scheduler" -}}
  {{- /* Optional, so that a missing one costs only the measurement, and not the scheduler. */ -}}
  {{- with ($values.prometheus | default dict).tokenSecret -}}
    {{- $volumes = append $volumes (dict "name" "prometheus-token" "secret" (dict "secretName" . "optional" true)) -}}
  {{- end -}}
  {{- with ($values.prometheus | default dict).caConfigMap -}}
    {{- $volumes = append $volumes (dict "name" "prometheus-ca" "configMap" (dict "name" . "optional" true)) -}}
  {{- end -}}
{{- end -}}
{{- range $volume := $volumes -}}
  {{- $mount := dict "name" $volume.name "mountPath" (printf "/etc/%s" $volume.name) "readOnly" true -}}
  {{- $_ := set $pod "volumes" (append ($pod.volumes | default list) $volume) -}}
  {{- $_ := set $pod "volumeMounts" (append ($pod.volumeMounts | default list) $mount) -}}
{{- end -}}
{{- $name := printf "dra-%s%s" $component (ternary "-bootstrap" "" .bootstrap) -}}
{{- $selector := dict "app.kubernetes.io/name" "dra-scheduler" "app.kubernetes.io/component" (ternary "bootstrap" $component .bootstrap) -}}
{{- $port := ternary $values.soleScheduler.httpPort 8080 .bootstrap -}}
{{- $image := $values.image -}}
apiVersion: apps/v1
kind: Deployment
{{ include "dra.metadata" (dict "name" $name "namespace" .root.Release.Namespace "labels" $selector) }}
spec:
  {{- if .bootstrap }}
  # It competes for the same Lease as the other replicas of the scheduler, so it needs the same settings.
  replicas: 1
  # Two pods cannot share the host's port.
  strategy:
    type: Recreate
  {{- else }}
  replicas: {{ dig "replicas" $role.replicas $shard }}
  {{- end }}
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
      serviceAccountName: dra-{{ .role }}
      {{- with $pod.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      # 10 s are what a stop takes at most.
      terminationGracePeriodSeconds: 20
      {{- with $image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ toYaml . }}
        {{- end }}
      {{- end }}
      {{- if .bootstrap }}
      # A control-plane node of your cluster. A pod that names its node needs no scheduler.
      nodeName: {{ required "soleScheduler.nodeName must name a control-plane node" $values.soleScheduler.nodeName | toYaml }}
      # The pods of the network plugin and of kube-proxy may be waiting for this one.
      hostNetwork: true
      tolerations:
        - operator: Exists
      {{- else }}
      {{- range $key := list "nodeSelector" "tolerations" "affinity" }}
      {{- with index $pod $key }}
      {{ $key }}:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          # Replicas that a rolling update is about to remove do not count.
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              {{- toYaml $selector | nindent 14 }}
      {{- end }}
      securityContext:
        # The image names its user. OpenShift assigns another, and refuses a pod that names its own.
        runAsNonRoot: true
        {{- if and $pod.volumes (not (.root.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
        fsGroup: 65532
        {{- end }}
        seccompProfile:
          type: RuntimeDefault
      {{- with $pod.volumes }}
      volumes:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: operator
          image: {{ include "dra.image" .root }}
          imagePullPolicy: {{ $image.pullPolicy }}
          env:
            - name: DRA_ROLES
              value: {{ .role }}
            - name: DRA_LEADER_ELECT
              value: "true"
            - name: DRA_HTTP_ADDRESS
              value: ":{{ $port }}"
            {{- range $variable, $value := include "dra.settings" . | fromYaml }}
            - name: {{ $variable }}
              value: {{ quote $value }}
            {{- end }}
            {{- if .bootstrap }}
            # The API server on this node: the address of its Service needs kube-proxy.
            - name: KUBERNETES_SERVICE_HOST
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: KUBERNETES_SERVICE_PORT
              value: "{{ $values.soleScheduler.apiServerPort }}"
            {{- end }}
            {{- with $pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: http
              containerPort: {{ $port }}
          # Ten minutes for a slow start. Not /readyz: a restart helps no replica that waits for a right or a CRD.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          {{- with $shard.resources | default $role.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with $pod.volumeMounts }}
          volumeMounts:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
{{- end }}
