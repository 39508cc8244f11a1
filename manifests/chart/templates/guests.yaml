{{- /* It is there without allDevices too, and then takes no pod: `kubectl apply` would leave an earlier one in force. */}}
{{- if and (include "dra.optsIn" .) (include "dra.servesMutatingPolicies" .) }}
---
# Only its endpoints count, so it has no port.
apiVersion: v1
kind: Service
{{ include "dra.metadata" (dict "name" "dra-scheduler-guests" "namespace" .Release.Namespace) }}
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: dra-scheduler
    app.kubernetes.io/component: scheduler
---
# A pod keeps its scheduler for life, so a stranger's pod is taken only while a scheduler is ready.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-guests") }}
spec:
  # An API server that has just started may not have listed the endpoints yet.
  failurePolicy: Ignore
  # Not the Deployment: after a reinstallation, the API server's copy of a kind that it does not watch anyway is frozen.
  paramKind: {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice}
  {{- include "dra.newPod" . | nindent 2 }}
    # A binding has no parameter where the operator runs outside the cluster.
    - name: isServed
      expression: >-
        params == null || params.?endpoints.orValue(null) != null && params.endpoints.exists(one, one.?conditions.serving.orValue(true))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.isServed || variables.mark != 'guest' ? [] :
          {{- include "dra.takePod" . | nindent 10 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
{{ include "dra.metadata" (dict "name" "dra-scheduler-guests") }}
spec:
  policyName: dra-scheduler-guests
  paramRef:
    namespace: {{ toYaml .Release.Namespace }}
    selector:
      matchLabels:
        kubernetes.io/service-name: dra-scheduler-guests
    parameterNotFoundAction: Allow
{{- end }}
