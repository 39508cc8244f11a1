apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: resources of the pod as a whole count instead of those of its containers
assignments:
  whole: {node: n1}
pending:
  next: {message: Insufficient cpu}
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: whole}
spec:
  schedulerName: dra-scheduler
  resources: {requests: {cpu: "12"}}
  containers:
  - {name: a, image: example.com/app, resources: {requests: {cpu: "2"}}}
  - {name: b, image: example.com/app}
---
apiVersion: v1
kind: Pod
metadata: {name: next}
spec:
  schedulerName: dra-scheduler
  priority: -1
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "6"}}
