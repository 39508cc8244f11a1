{{/* Whether the policy for opting in is wanted. `helm upgrade --reuse-values` from 0.8.0 brings no `optIn`. */}}
{{- define "dra.optsIn" -}}
{{- if dig "enabled" true (.Values.optIn | default dict) }}yes{{ end -}}
{{- end }}

{{/* The options of that policy which differ from files/opt-in-defaults.json, as the JSON of DRA_OPT_IN. */}}
{{- define "dra.optInTerms" -}}
{{- $given := .Values.optIn | default dict -}}
{{- $terms := dict -}}
{{- range $key, $value := omit $given "enabled" "allDevices" -}}
  {{- if $value }}{{ $_ := set $terms $key $value }}{{ end -}}
{{- end -}}
{{- $allDevices := dig "allDevices" "auto" $given | toString -}}
{{- $isPossible := and (include "dra.optsIn" .) (include "dra.servesMutatingPolicies" .) (not .Values.soleScheduler.enabled) -}}
{{- if or (eq $allDevices "true") (and (eq $allDevices "auto") $isPossible) }}{{ $_ := set $terms "allDevices" true }}{{ end -}}
{{- if not .Values.fractions.enabled }}{{ $_ := set $terms "fractions" false }}{{ end -}}
{{- if not .Values.tenants.enabled -}}
  {{- $_ := set $terms "tenants" false -}}
{{- else if ne .Values.tenants.namespaceLabel "dra-scheduler.dev/queue" -}}
  {{- $_ := set $terms "tenantLabel" .Values.tenants.namespaceLabel -}}
{{- end -}}
{{- toJson $terms -}}
{{- end }}

{{/* The names of DRA_SCHEDULER_NAME in the order of the alphabet, as JSON. */}}
{{- define "dra.schedulerNames" -}}
{{- $scheduler := include "dra.settings" (dict "root" . "role" "scheduler") | fromYaml -}}
{{- $scheduler.DRA_SCHEDULER_NAME | default "dra-scheduler" | nospace | splitList "," | compact | sortAlpha | toJson -}}
{{- end }}

{{/* A policy's variables for those options, or for the listed `names` of them. `dra install` writes them, and `dra doctor` reads them. */}}
{{- define "dra.optionVariables" -}}
{{- $terms := include "dra.optInTerms" .root | fromJson -}}
{{- range $name, $default := .root.Files.Get "files/opt-in-defaults.json" | fromJson }}
{{- if or (not $.names) (has $name $.names) }}
- name: {{ $name }}
  expression: >-
    {{ dig $name $default $terms | toJson }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The definitions below take the expression for a pod or a pod template, and give a policy variables about it.

`hasDevices`: whether it has a claim, or asks for one of the variable `resources`.
*/}}
{{- define "dra.deviceVariables" -}}
- name: devices
  expression: >-
    '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
- name: hasDevices
  expression: >-
    size({{ . }}.spec.?resourceClaims.orValue([])) > 0 ||
    ({{ . }}.spec.?initContainers.orValue([]) + {{ . }}.spec.?containers.orValue([])).exists(one,
    [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
    asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
{{- end }}

{{/* `needsFraction`: whether only an annotation asks for its GPU. `exempt`: whether it keeps its scheduler. They need `tenantLabel`. */}}
{{- define "dra.fractionAndExemptVariables" -}}
# A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
- name: resourceNames
  expression: >-
    ({{ . }}.spec.?initContainers.orValue([]) + {{ . }}.spec.?containers.orValue([])).map(one,
    [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
    asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
# Beside a request for a GPU, such an annotation may be just a note.
- name: needsFraction
  expression: >-
    ['gpu-fraction', 'gpu-memory'].exists(key, {{ . }}.?metadata.?annotations[?key].orValue('') != '') &&
    !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
- name: isTenant
  expression: >-
    namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
# Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
# by a label or a resource of its own.
- name: exempt
  expression: >-
    namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
    ({{ . }}.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
    variables.resourceNames.exists(names, names.exists(name,
    name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
{{- end }}

{{/* `mark`: the annotation with which it goes from kube-scheduler to us, or none. It mirrors dra_scheduling/jobs/opt_in.py, and needs the options. */}}
{{- define "dra.markVariables" -}}
{{ include "dra.deviceVariables" . }}
{{ include "dra.fractionAndExemptVariables" . }}
# kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
- name: asks
  expression: >-
    variables.hasDevices || has({{ . }}.spec.schedulingGroup)
# The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
- name: isOperator
  expression: >-
    {{ . }}.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
# Pods of a tenant or a queue stay under its quota.
- name: mark
  expression: >-
    {{ . }}.spec.?schedulerName.orValue('default-scheduler') != 'default-scheduler' || request.namespace == 'kube-system' ||
    variables.isOperator || variables.exempt ? '' :
    namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ||
    variables.fractions && variables.needsFraction ||
    (variables.tenants || variables.allDevices) && variables.isTenant && variables.asks ? 'opted-in' :
    !variables.allDevices || {{ . }}.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
    {{ . }}.?metadata.?labels[?'kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
{{- end }}

{{/* What the policies for opting in and for guests both match and know. */}}
{{- define "dra.newPod" -}}
{{- $names := include "dra.schedulerNames" . | fromJsonArray -}}
# A webhook may add a device later.
reinvocationPolicy: IfNeeded
matchConstraints:
  namespaceSelector:
    matchExpressions:
      - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
  resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE]
      resources: [pods]
matchConditions:
  # A mirror pod has a node.
  - name: undecided
    expression: object.spec.?nodeName.orValue('') == ''
  # A node needs its agents, such as the GPU's driver, whether or not the operator runs.
  - name: no-daemon
    expression: >-
      !object.metadata.?ownerReferences.orValue([]).exists(one, one.?controller.orValue(false) && one.?kind.orValue('') == 'DaemonSet')
variables:
  - name: scheduler
    expression: >-
      {{ without $names "default-scheduler" | first | default "default-scheduler" | toJson }}
  {{- include "dra.optionVariables" (dict "root" .) | trim | nindent 2 }}
  {{- include "dra.markVariables" "object" | nindent 2 }}
{{- end }}

{{/* The patches that give a pod to us, with the annotation of its `mark`. */}}
{{- define "dra.takePod" -}}
(size(object.metadata.?annotations.orValue({})) > 0 ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +
[JSONPatch{op: 'add', path: '/metadata/annotations/dra-scheduler.dev~1' + variables.mark, value: 'true'},
JSONPatch{op: 'add', path: '/spec/schedulerName', value: variables.scheduler}]
{{- end }}
