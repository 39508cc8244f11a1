{{- range $role, $values := .Values.roles }}
{{- if $values.enabled }}
{{- $name := printf "dra-%s" $role }}
{{- $everywhere := dict "root" $ "name" $name }}
{{- $atHome := dict "root" $ "name" $name "namespace" $.Release.Namespace }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "dra.metadata" $atHome }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "dra.metadata" $everywhere }}
rules:
  {{- $.Files.Get (printf "files/rights/%s.yaml" $role) | trim | nindent 2 }}
  {{- if and (eq $role "scheduler") $.Values.defaultQueue.enabled }}
  # A server-side apply names its object, so the name restricts its creation too.
  - apiGroups: [scheduling.run.ai]
    resources: [queues]
    resourceNames: [default-queue]
    verbs: [create, patch]
  {{- end }}
  {{- if eq $role "podgroups" }}
  {{- with include "dra.ownerRules" (dict "root" $ "rest" "verbs: [get, list, watch]") }}
  {{- trim . | nindent 2 }}
  {{- end }}
  {{- end }}
---
{{ include "dra.binding" $everywhere }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "dra.metadata" $atHome }}
rules:
  # A name cannot restrict the creation of an object.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create{{ if and (eq $role "scheduler") $.Values.shards }}, list{{ end }}]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    {{- $leases := list $name }}
    {{- if and (eq $role "scheduler") $.Values.shards }}
    {{- $leases = append $leases "dra-scheduler-default" }}
    {{- range $.Values.shards }}{{ $leases = append $leases (printf "dra-scheduler-%s" .name) }}{{ end }}
    {{- end }}
    resourceNames: [{{ join ", " $leases }}]
    verbs: [get, update]
---
{{ include "dra.binding" $atHome }}
{{- end }}
{{- end }}
{{- if .Values.roles.kwok.enabled }}
{{- $ofNodes := dict "root" $ "name" "dra-kwok" "namespace" "kube-node-lease" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "dra.metadata" $ofNodes }}
rules:
  # The Leases by which nodes say that they are alive.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, patch, delete]
---
{{ include "dra.binding" $ofNodes }}
{{- end }}
