{{- /* It mirrors dra_cli/emulation/job_admission.py. */}}
{{- if dig "enabled" true (.Values.jobPolicy | default dict) }}
{{- $addsRule := not (empty (include "dra.servesMutatingPolicies" .)) }}
{{- if $addsRule }}
---
# Kubernetes counts each evicted pod against the Job's backoffLimit, so one eviction of a gang would fail it for good.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-jobs") }}
spec:
  failurePolicy: Ignore
  # A webhook may set the scheduler's name later.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [jobs]
  matchConditions:
    {{- include "dra.isUsersJob" . | nindent 4 }}
  variables:
    {{- include "dra.jobVariables" (dict "root" . "job" "object.spec") | nindent 4 }}
  mutations:
    # The API server allows no other podReplacementPolicy beside a podFailurePolicy, and has filled in its default already.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          has(object.spec.podFailurePolicy) || !variables.acceptsRetries || !variables.ours ? [] :
          [JSONPatch{op: 'add', path: '/spec/podReplacementPolicy', value: 'Failed'},
          JSONPatch{op: 'add', path: '/spec/podFailurePolicy', value: {'rules': [
          {'action': dyn('Ignore'), 'onPodConditions': dyn([{'type': 'DisruptionTarget', 'status': 'True'}])}]}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
{{ include "dra.metadata" (dict "name" "dra-scheduler-jobs") }}
spec:
  policyName: dra-scheduler-jobs
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-jobs") }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [jobs, cronjobs]
      - apiGroups: [jobset.x-k8s.io]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [jobsets]
  matchConditions:
    {{- include "dra.isUsersJob" . | nindent 4 }}
    - name: has-jobs
      expression: >-
        request.resource.resource != 'jobsets' || size(object.spec.?replicatedJobs.orValue([])) > 0
  variables:
    - name: addsRule
      expression: >-
        {{ $addsRule }}
    - name: kind
      expression: request.resource.resource
    {{- /* A JobSet is judged by its last template, since workers follow their leader. */}}
    {{- $job := "variables.kind == 'jobs' ? object.spec : variables.kind == 'cronjobs' ? object.spec.jobTemplate.spec :\nobject.spec.replicatedJobs[size(object.spec.replicatedJobs) - 1].template.spec" }}
    {{- include "dra.jobVariables" (dict "root" . "job" $job) | nindent 4 }}
    - name: isSafe
      expression: >-
        has(variables.job.podFailurePolicy) || !variables.ours || variables.kind == 'jobsets' && has(object.spec.failurePolicy) ||
        variables.kind == 'cronjobs' && variables.addsRule && variables.acceptsRetries
  validations:
    - expression: variables.isSafe
      message: >-
        an eviction counts as a failure, and can end this Job for good. To prevent that, set restartPolicy: Never and
        podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "dra.metadata" (dict "name" "dra-scheduler-jobs") }}
spec:
  policyName: dra-scheduler-jobs
  validationActions: [Warn]
{{- end }}
