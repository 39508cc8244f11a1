{{- /* The rights in the management cluster. For a separate one, render this file alone, without kubeconfigSecret. */}}
{{- $values := .Values.clusterApi }}
{{- if and (index .Values.roles "cluster-api" | default dict).enabled (not $values.kubeconfigSecret) }}
{{- $kinds := list }}
{{- range $values.kinds }}
{{- $parts := splitn "." 2 . }}
{{- $usual := printf "%s.cluster.x-k8s.io" (ternary "bootstrap" "infrastructure" (hasSuffix "Config" $parts._0)) }}
{{- $kinds = append $kinds (dict "name" (lower $parts._0) "group" ($parts._1 | default $usual)) }}
{{- end }}
{{- /* Several clusters may have their Machines in one namespace. */}}
{{- $there := dict "root" $ "name" (printf "dra-cluster-api-%s" $values.cluster) "namespace" $values.namespace "account" "dra-cluster-api" }}
{{- $everywhere := dict "root" $ "name" (printf "dra-cluster-api-%s.%s" $values.namespace $values.cluster) "account" "dra-cluster-api" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "dra.metadata" $there }}
rules:
  - apiGroups: [cluster.x-k8s.io]
    resources: [clusters]
    resourceNames: [{{ quote $values.cluster }}]
    verbs: [get]
  - apiGroups: [cluster.x-k8s.io]
    resources: [machinedeployments]
    verbs: [get, list, watch]
  # The patch releases the hook that holds a Machine until its node is drained.
  - apiGroups: [cluster.x-k8s.io]
    resources: [machines]
    verbs: [get, list, watch, create, patch, delete]
  {{- range $kinds }}
  - apiGroups: [{{ .group }}]
    resources: [{{ .name }}templates]
    verbs: [get, list, watch]
  - apiGroups: [{{ .group }}]
    resources: [{{ .name }}s]
    verbs: [get, list, watch, create, delete]
  {{- end }}
---
{{ include "dra.binding" $there }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "dra.metadata" $everywhere }}
rules:
  # A label of the CRD names the version in which its templates are cloned.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      {{- range $kinds }}
      - {{ .name }}templates.{{ .group }}
      {{- end }}
    verbs: [get]
---
{{ include "dra.binding" $everywhere }}
{{- end }}
