# People who may view a namespace may view its BindRequests. Nobody gets to write them this way: whoever can create a
# BindRequest places pods on nodes of his choice.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dra-viewer
  labels:
    app.kubernetes.io/part-of: dra-scheduler
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [scheduling.run.ai]
    resources: [bindrequests, podgroups]
    verbs: [get, list, watch]
