apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: the anti-affinity of a running pod holds against pods that have no terms
assignments:
  free: {node: b1}
pending:
  pinned: {message: existing pods anti-affinity rules}
---
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {kubernetes.io/hostname: a1, topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: a2, labels: {kubernetes.io/hostname: a2, topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: b1, labels: {kubernetes.io/hostname: b1, topology.kubernetes.io/zone: b}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: db, labels: {app: db}}
spec:
  schedulerName: dra-scheduler
  nodeName: a1
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: batch}}}
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: free, labels: {app: batch}}
spec:
  schedulerName: dra-scheduler
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: pinned, labels: {app: batch}}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {topology.kubernetes.io/zone: a}
  containers: [{name: main, image: example.com/app}]
