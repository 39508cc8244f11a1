{{- /* It mirrors dra_scheduling/jobs/opt_in.py. */}}
{{- $terms := include "dra.optInTerms" . | fromJson }}
{{- with keys $terms | sortAlpha | first }}
{{- if not (include "dra.optsIn" $) }}
{{- fail (printf "optIn.%s needs optIn.enabled" .) }}
{{- else if not (include "dra.servesMutatingPolicies" $) }}
{{- fail (printf "optIn.%s needs MutatingAdmissionPolicy, which Kubernetes serves from 1.36 on. Install without it, and taint some nodes for this scheduler: docs/operate/other-schedulers.md#on-kubernetes-134-and-135" .) }}
{{- else if and $terms.allDevices $.Values.soleScheduler.enabled }}
{{- fail "optIn.allDevices is for a cluster with kube-scheduler: soleScheduler gets all pods anyway" }}
{{- end }}
{{- end }}
{{- if and (include "dra.optsIn" .) (include "dra.servesMutatingPolicies" .) }}
{{- $scheduler := include "dra.settings" (dict "root" . "role" "scheduler") | fromYaml }}
{{- $names := $scheduler.DRA_SCHEDULER_NAME | default "dra-scheduler" | nospace | splitList "," | compact | sortAlpha }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-opt-in") }}
spec:
  failurePolicy: Fail
  # A webhook may add a device later.
  reinvocationPolicy: IfNeeded
  {{- if $terms.allDevices }}
  # Its own binding, which goes with the installation, and which the API server watches anyway.
  paramKind: {apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding}
  {{- end }}
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        {{- if not $terms }}
        - {key: dra-scheduler.dev/opt-in, operator: In, values: ["true"]}
        {{- end }}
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
    # The options, which `dra install` writes and `dra doctor` reads.
    {{- range $name, $default := .Files.Get "files/opt-in-defaults.json" | fromJson }}
    - name: {{ $name }}
      expression: >-
        {{ get $terms $name | default $default | toJson }}
    {{- end }}
    # allDevices waits until a scheduler has marked the binding. The binding of a release before 0.21.0 needs no mark:
    # it has no params, and a later generation once it has got them.
    - name: ready
      expression: >-
        {{- if $terms.allDevices }}
        params == null || params.metadata.generation > 1 || params.metadata.?annotations['dra-scheduler.dev/scheduler-ready'].hasValue()
        {{- else }}
        false
        {{- end }}
    - name: named
      expression: >-
        object.spec.schedulerName in {{ without $names "default-scheduler" | toJson }}
    {{- include "dra.deviceVariables" . | nindent 4 }}
    # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
    - name: asks
      expression: >-
        variables.hasDevices || has(object.spec.schedulingGroup)
    # The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
    - name: isOperator
      expression: >-
        object.metadata.?labels['app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
    # Only HAMi serves these, and its webhook skips a pod that has a scheduler.
    - name: needsHami
      expression: >-
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'].exists(name,
        name in asked && string(asked[name]) != '0')))
    # A tenant cannot leave its quota by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        (object.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || variables.needsHami) &&
        !namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # The server fills in default-scheduler before admission. Pods of a tenant or a queue stay under its quota.
    - name: mark
      expression: >-
        object.spec.schedulerName != 'default-scheduler' || variables.exempt ? '' :
        namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ? 'opted-in' :
        !variables.allDevices || !variables.ready || object.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue() ||
        object.metadata.?labels['kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
    - name: ours
      expression: >-
        !variables.isOperator && (variables.mark != '' || variables.named && object.spec.schedulerName != 'default-scheduler')
    # A guest keeps all nodes that it had with kube-scheduler.
    - name: missingLabels
      expression: >-
        variables.mark == 'guest' || object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true' ? [] :
        dyn(variables.nodeSelector).filter(key, !object.spec.?nodeSelector[key].hasValue())
    - name: missingTolerations
      expression: >-
        dyn(variables.tolerations).filter(own, !object.spec.?tolerations.orValue([]).exists(one,
        one.?key.orValue('') == own.key && one.?operator.orValue('Equal') == own.?operator.orValue('Equal') &&
        one.?value.orValue('') == own.?value.orValue('') && one.?effect.orValue('') == own.?effect.orValue('') &&
        !has(one.tolerationSeconds)))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.ours ? [] :
          (variables.mark == '' ? [] :
          (size(object.metadata.?annotations.orValue({})) > 0 ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +
          [JSONPatch{op: 'add', path: '/metadata/annotations/dra-scheduler.dev~1' + variables.mark, value: 'true'},
          JSONPatch{op: 'add', path: '/spec/schedulerName', value: variables.scheduler}]) +
          (size(object.spec.?nodeSelector.orValue({})) > 0 ? [] : [JSONPatch{op: 'add', path: '/spec/nodeSelector', value: {}}]) +
          variables.missingLabels.map(key,
          JSONPatch{op: 'add', path: '/spec/nodeSelector/' + jsonpatch.escapeKey(key), value: dyn(variables.nodeSelector)[key]}) +
          (size(object.spec.?tolerations.orValue([])) > 0 ? [] : [JSONPatch{op: 'add', path: '/spec/tolerations', value: []}]) +
          variables.missingTolerations.map(one, JSONPatch{op: 'add', path: '/spec/tolerations/-', value: one})
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
{{ include "dra.metadata" (dict "name" "dra-scheduler-opt-in") }}
spec:
  policyName: dra-scheduler-opt-in
  # The same with all options: a change of this spec would count as the scheduler's mark.
  paramRef: {name: dra-scheduler-opt-in, parameterNotFoundAction: Allow}
{{- end }}
