# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dra-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-podgroups
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # Pods and their owners. A rule about a kind that the cluster does not serve does no harm.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  # The label of a namespace is the queue of workloads that name none.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [deployments, replicasets, statefulsets]
    verbs: [get, list, watch]
  - apiGroups: [batch]
    resources: [jobs, cronjobs]
    verbs: [get, list, watch]
  - apiGroups: [jobset.x-k8s.io]
    resources: [jobsets]
    verbs: [get, list, watch]
  - apiGroups: [trainer.kubeflow.org]
    resources: [trainjobs]
    verbs: [get, list, watch]
  - apiGroups: [leaderworkerset.x-k8s.io]
    resources: [leaderworkersets]
    verbs: [get, list, watch]
  - apiGroups: [disaggregatedset.x-k8s.io]
    resources: [disaggregatedsets]
    verbs: [get, list, watch]
  - apiGroups: [ray.io]
    resources: [rayclusters, rayjobs, rayservices]
    verbs: [get, list, watch]
  - apiGroups: [kubeflow.org]
    resources: [pytorchjobs, mpijobs, tfjobs, xgboostjobs, jaxjobs, paddlejobs]
    verbs: [get, list, watch]
  - apiGroups: [argoproj.io]
    resources: [workflows]
    verbs: [get, list, watch]
  - apiGroups: [serving.knative.dev]
    resources: [services]
    verbs: [get, list, watch]
  - apiGroups: [serving.kserve.io]
    resources: [llminferenceservices]
    verbs: [get, list, watch]
  - apiGroups: [grove.io]
    resources: [podcliquesets]
    verbs: [get, list, watch]
  - apiGroups: [scheduler.grove.io]
    resources: [podgangs]
    verbs: [get, list, watch]
  # The garbage collector deletes groups with their owners. The role deletes those of replicas and revisions that are gone for good.
  - apiGroups: [scheduling.run.ai]
    resources: [podgroups]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dra-podgroups
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dra-podgroups
subjects:
  - kind: ServiceAccount
    name: dra-podgroups
    namespace: dra-scheduler-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: dra-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
rules:
  # A name cannot restrict the creation of an object.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [dra-podgroups]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dra-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dra-podgroups
subjects:
  - kind: ServiceAccount
    name: dra-podgroups
    namespace: dra-scheduler-system
