{{- $view := dict "rbac.authorization.k8s.io/aggregate-to-view" "true" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "dra.metadata" (dict "name" "dra-viewer" "labels" $view) }}
rules:
  # No BindRequests: they name the victims of other namespaces.
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups]
    verbs: [get, list, watch]
  # Why a job was evicted, and where it waits. Whoever could delete a record would end the job's back-off.
  - apiGroups: [dra-scheduler.dev]
    resources: [evictionrecords, queueviews]
    verbs: [get, list, watch]
  # Without these, `dra` could not say which job a pod belongs to.
  - apiGroups: [scheduling.x-k8s.io, scheduling.volcano.sh]
    resources: [podgroups]
    verbs: [get, list, watch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads, localqueues]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "dra.metadata" (dict "name" "dra-queue-reader" "labels" $view) }}
rules:
  # These have no namespace, so only a ClusterRoleBinding grants them.
  - apiGroups: [scheduling.run.ai]
    resources: [queues]
    verbs: [get, list, watch]
  - apiGroups: [dra-scheduler.dev]
    resources: [queueusages, deviceusages, dailyusages]
    verbs: [get, list, watch]
  - apiGroups: [kai.scheduler]
    resources: [topologies]
    verbs: [get, list, watch]
{{- if dig "enabled" true (.Values.editRights | default dict) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "dra.metadata" (dict "name" "dra-editor" "labels" (dict "rbac.authorization.k8s.io/aggregate-to-edit" "true")) }}
rules:
  # No status: a group's place in line and its conditions are the scheduler's. The policy for tenants checks the rest.
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups]
    verbs: [create, update, patch, delete, deletecollection]
  # The other projects' kinds in the manual's examples.
  {{- range $group, $plural := dict "jobset.x-k8s.io" "jobsets" "kubeflow.org" "pytorchjobs" "leaderworkerset.x-k8s.io" "leaderworkersets" "ray.io" "rayjobs" "resource.nvidia.com" "computedomains" }}
  - apiGroups: [{{ $group }}]
    resources: [{{ $plural }}]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  {{- end }}
{{- end }}
{{- with .Values.queueReaders }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
{{ include "dra.metadata" (dict "name" "dra-queue-reader") }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-queue-reader
subjects:
  {{- range . }}
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: {{ quote . }}
  {{- end }}
{{- end }}
