apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: pods without constraints are spread by the selector of the ReplicaSet that owns them
assignments:
  web-a: {node: n1}
  web-b: {node: n2}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1, topology.kubernetes.io/zone: z1}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {kubernetes.io/hostname: n2, topology.kubernetes.io/zone: z2}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web, uid: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {schedulerName: dra-scheduler, containers: [{name: main, image: example.com/app}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-a
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: web, controller: true}]
spec: {schedulerName: dra-scheduler, containers: [{name: main, image: example.com/app}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-b
  labels: {app: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: web, controller: true}]
spec: {schedulerName: dra-scheduler, containers: [{name: main, image: example.com/app}]}
