{{/* Empty if the cluster lacks the kind. Without a cluster, as in `helm template`, Helm knows no kind at all. */}}
{{- define "dra.servesMutatingPolicies" -}}
{{- $kinds := .Capabilities.APIVersions -}}
{{- if or ($kinds.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy") (not ($kinds.Has "v1/Pod")) }}yes{{ end -}}
{{- end }}

{{/*
What both policies for fractions match, and read from a pod. It mirrors dra_scheduling/model/metadata/fractions.py.
Both also match pods of default-scheduler. Policies run in any order, and only one that has matched is invoked again, so
the mutating one leaves such pods alone until the policy for opting in, or a webhook, has given them to us.
*/}}
{{- define "dra.fractionRequest" -}}
{{- $names := include "dra.schedulerNames" . -}}
failurePolicy: Fail
matchConstraints:
  resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE]
      resources: [pods]
matchConditions:
  - name: scheduler-name
    expression: >-
      object.spec.schedulerName in {{ $names }} || object.spec.schedulerName == 'default-scheduler'
  - name: annotated
    expression: >-
      ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices'].exists(key, object.metadata.?annotations[key].orValue('') != '')
variables:
  - name: ours
    expression: >-
      object.spec.schedulerName in {{ $names }} || object.spec.schedulerName != 'default-scheduler'
  - name: isGuest
    expression: >-
      object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true'
  {{- range $name, $key := dict "fraction" "gpu-fraction" "memory" "gpu-memory" "count" "gpu-fraction-num-devices" "container" "gpu-fraction-container-name" }}
  - name: {{ $name }}
    expression: string(object.metadata.?annotations['{{ $key }}'].orValue(''))
  {{- end }}
  - name: containers
    expression: object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])
  # As a message quotes them: short, and on one line.
  - name: shown
    expression: >-
      [variables.fraction, variables.memory, variables.count, variables.container].map(text,
      "'" + (size(text) > 63 ? text.substring(0, 63) : text).replace('\n', '\\n') + "'")
  - name: problem
    expression: >-
      !variables.fraction.matches('^(0?[.]0*[1-9][0-9]*)?$') || !variables.fraction.matches('^(0?[.].{1,18})?$') ?
      'annotation gpu-fraction: expected a decimal number above 0 and below 1, such as 0.5, got ' + variables.shown[0] :
      !variables.memory.matches('^([1-9][0-9]{0,8})?$') ?
      'annotation gpu-memory: expected a whole number of MiB above 0, such as 2000, got ' + variables.shown[1] :
      !variables.count.matches('^([1-9]|[12][0-9]|3[0-2])?$') ?
      'annotation gpu-fraction-num-devices: expected a whole number from 1 to 32, got ' + variables.shown[2] :
      variables.fraction == '' && variables.memory == '' ?
      'expected the annotation gpu-fraction or gpu-memory, got only gpu-fraction-num-devices' :
      variables.fraction != '' && variables.memory != '' ?
      'expected the annotation gpu-fraction or gpu-memory, got both' :
      variables.containers.exists(one,
      one.?resources.limits['nvidia.com/gpu'].hasValue() || one.?resources.requests['nvidia.com/gpu'].hasValue()) ?
      'expected the annotation ' + (variables.memory == '' ? 'gpu-fraction' : 'gpu-memory') + ' or a request for nvidia.com/gpu, got both' :
      variables.container != '' && !variables.containers.exists(one, one.?name.orValue('') == variables.container) ?
      'annotation gpu-fraction-container-name: expected a container of the pod, got ' + variables.shown[3] : ''
{{- end }}
