{{/* Names are fixed, as those of the Leases are: a cluster has one installation. */}}

{{/* The metadata of an object. Takes its name, and optionally its namespace and further labels. */}}
{{- define "dra.metadata" -}}
metadata:
  name: {{ .name }}
  {{- with .namespace }}
  namespace: {{ toYaml . }}
  {{- end }}
  labels:
    {{- toYaml (merge (dict "app.kubernetes.io/part-of" "dra-scheduler") (.labels | default dict)) | nindent 4 }}
{{- end }}

{{/* The image of all our containers. */}}
{{- define "dra.image" -}}
{{- $image := .Values.image -}}
{{- /* A number in a file of values is a float, which would print as 1.234567e+06. */ -}}
{{- $tag := ternary (int64 $image.tag) $image.tag (kindIs "float64" $image.tag) | default .Chart.AppVersion -}}
{{ $image.repository }}{{ if $image.digest }}@{{ $image.digest }}{{ else }}:{{ $tag }}{{ end }}
{{- end }}

{{/* Binds the role `name` to a service account. A ClusterRole, unless `namespace` is given. */}}
{{- define "dra.binding" -}}
{{- $kind := ternary "ClusterRole" "Role" (empty .namespace) -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
{{ include "dra.metadata" . }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ .name }}
subjects:
  - kind: ServiceAccount
    name: {{ .account | default .name }}
    namespace: {{ toYaml .root.Release.Namespace }}
{{- end }}

{{/* The settings of `role`, or of its `shard`, as a YAML mapping. */}}
{{- define "dra.settings" -}}
{{- $values := .root.Values -}}
{{- $settings := deepCopy ($values.settings | default dict) -}}
{{- $prometheus := $values.prometheus | default dict -}}
{{- if eq .role "scheduler" -}}
  {{- $headers := list -}}
  {{- range $name, $value := $prometheus.headers }}{{ $headers = append $headers (printf "%s: %s" $name $value) }}{{ end -}}
  {{- with $prometheus.url }}{{ $_ := set $settings "DRA_PROMETHEUS_URL" . }}{{ end -}}
  {{- with $prometheus.query }}{{ $_ := set $settings "DRA_PROMETHEUS_QUERY" . }}{{ end -}}
  {{- with $headers }}{{ $_ := set $settings "DRA_PROMETHEUS_HEADERS" (join "\n" .) }}{{ end -}}
  {{- if $prometheus.tokenSecret }}{{ $_ := set $settings "DRA_PROMETHEUS_TOKEN_FILE" "/etc/prometheus-token/token" }}{{ end -}}
  {{- if $prometheus.caConfigMap }}{{ $_ := set $settings "DRA_PROMETHEUS_CA_FILE" "/etc/prometheus-ca/ca.crt" }}{{ end -}}
{{- end -}}
{{- range $name, $value := (index $values.roles .role).settings -}}
  {{- $_ := set $settings $name $value -}}
{{- end -}}
{{- if and $values.shards (eq .role "scheduler") -}}
  {{- $shard := .shard | default (dict "name" "default") -}}
  {{- range $name, $value := $shard.settings }}{{ $_ := set $settings $name $value }}{{ end -}}
  {{- $_ := set $settings "DRA_SHARD" $shard.name -}}
{{- end -}}
{{- if $values.soleScheduler.enabled -}}
  {{- $names := $settings.DRA_SCHEDULER_NAME | default "dra-scheduler" | nospace | splitList "," -}}
  {{- $_ := set $settings "DRA_SCHEDULER_NAME" (prepend $names "default-scheduler" | uniq | join ",") -}}
{{- end -}}
{{- /* No template, because Helm does not wait until the server knows the kind Queue. */ -}}
{{- if and $values.defaultQueue.enabled (eq .role "scheduler") (not .shard) -}}
  {{- $_ := set $settings "DRA_DEFAULT_QUEUE" (toJson ($values.defaultQueue.resources | default dict)) -}}
{{- end -}}
{{- if and (eq .role "scheduler") (include "dra.optInTerms" .root | fromJson) -}}
  {{- $_ := set $settings "DRA_OPT_IN" (include "dra.optInTerms" .root) -}}
{{- end -}}
{{- if eq .role "scheduler" -}}
  {{- with ternary ($values.tenants.sharedQueues | default list) (list "*") $values.tenants.enabled -}}
    {{- $_ := set $settings "DRA_SHARED_QUEUES" (join "," .) -}}
  {{- end -}}
{{- end -}}
{{- if eq .role "cluster-api" -}}
  {{- range $key := list "cluster" "namespace" "kinds" -}}
    {{- $given := index $values.clusterApi $key -}}
    {{- if not $given }}{{ fail (printf "the role cluster-api needs clusterApi.%s" $key) }}{{ end -}}
    {{- $_ := set $settings (printf "DRA_CLUSTER_API_%s" (upper $key)) (join "," $given) -}}
  {{- end -}}
  {{- if $values.clusterApi.kubeconfigSecret -}}
    {{- $_ := set $settings "DRA_CLUSTER_API_KUBECONFIG" "/etc/management-cluster/kubeconfig" -}}
  {{- end -}}
{{- end -}}
{{- toYaml $settings -}}
{{- end }}

{{/* The kinds of DRA_OWNER_KINDS (Kind=group/version/plural), as rules with the given YAML added to each. */}}
{{- define "dra.ownerRules" -}}
{{- $settings := include "dra.settings" (dict "root" .root "role" "podgroups") | fromYaml -}}
{{- range $settings.DRA_OWNER_KINDS | default "" | nospace | splitList "," | compact }}
{{- $parts := replace "=" "/" . | splitList "/" }}
{{- if ne (len $parts) 4 }}
{{- fail (printf "DRA_OWNER_KINDS: expected Kind=group/version/plural, got %s" .) }}
{{- end }}
- apiGroups: [{{ index $parts 1 }}]
  resources: [{{ index $parts 3 }}]
  {{- $.rest | nindent 2 }}
{{- end }}
{{- end }}

{{- /* Without a kubelet, Helm would wait for the Job in vain. From `helm template`, kubectl would run it at once. */}}
{{- define "dra.hasUninstallHook" -}}
{{- $enabled := dig "enabled" "auto" (.Values.uninstallHook | default dict) | toString }}
{{- $wanted := eq $enabled "true" }}
{{- if eq $enabled "auto" }}
{{- range (lookup "coordination.k8s.io/v1" "Lease" "kube-node-lease" "").items }}
{{- if not $wanted }}
{{- $node := lookup "v1" "Node" "" .metadata.name }}
{{- $isSimulated := or (hasPrefix "kwok://" (dig "spec" "providerID" "" $node)) (dig "metadata" "annotations" "kwok.x-k8s.io/node" "" $node) }}
{{- $wanted = not $isSimulated }}
{{- end }}
{{- end }}
{{- end }}
{{- if $wanted }}true{{ end }}
{{- end }}
