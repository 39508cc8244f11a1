# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-viewer
  labels:
    app.kubernetes.io/part-of: dra-scheduler
    rbac.authorization.k8s.io/aggregate-to-view: "true"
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
metadata:
  name: dra-queue-reader
  labels:
    app.kubernetes.io/part-of: dra-scheduler
    rbac.authorization.k8s.io/aggregate-to-view: "true"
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-editor
  labels:
    app.kubernetes.io/part-of: dra-scheduler
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  # No status: a group's place in line and its conditions are the scheduler's. The policy for tenants checks the rest.
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups]
    verbs: [create, update, patch, delete, deletecollection]
  # The other projects' kinds in the manual's examples.
  - apiGroups: [jobset.x-k8s.io]
    resources: [jobsets]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [kubeflow.org]
    resources: [pytorchjobs]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [leaderworkerset.x-k8s.io]
    resources: [leaderworkersets]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [ray.io]
    resources: [rayjobs]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [resource.nvidia.com]
    resources: [computedomains]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
