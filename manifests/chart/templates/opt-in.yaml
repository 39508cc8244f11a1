{{- $terms := include "dra.optInTerms" . | fromJson }}
{{- with keys (pick $terms "allDevices" "nodeSelector" "tolerations") | sortAlpha | first }}
{{- if not (include "dra.optsIn" $) }}
{{- fail (printf "optIn.%s needs optIn.enabled" .) }}
{{- else if not (include "dra.servesMutatingPolicies" $) }}
{{- fail (printf "optIn.%s needs MutatingAdmissionPolicy, which Kubernetes serves from 1.36 on. Install without it, and taint some nodes for this scheduler: docs/operate/other-schedulers.md#on-kubernetes-134-and-135" .) }}
{{- else if and $terms.allDevices $.Values.soleScheduler.enabled }}
{{- fail "optIn.allDevices is for a cluster with kube-scheduler: soleScheduler gets all pods anyway" }}
{{- end }}
{{- end }}
{{- if and (include "dra.optsIn" .) (include "dra.servesMutatingPolicies" .) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-opt-in") }}
spec:
  failurePolicy: Fail
  {{- include "dra.newPod" . | nindent 2 }}
    - name: named
      expression: >-
        object.spec.schedulerName in {{ without (include "dra.schedulerNames" . | fromJsonArray) "default-scheduler" | toJson }}
    # A guest has our name when this policy is invoked again, after dra-scheduler-guests.
    - name: ours
      expression: >-
        variables.mark == 'opted-in' || variables.named && !variables.isOperator && object.spec.schedulerName != 'default-scheduler'
    # A guest keeps all nodes that it had with kube-scheduler.
    - name: missingLabels
      expression: >-
        object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true' ? [] :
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
          {{- include "dra.takePod" . | nindent 10 }}) +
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
{{- end }}
