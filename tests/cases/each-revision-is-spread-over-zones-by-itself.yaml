apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: with matchLabelKeys the pods of the old revision do not count, and a key that no node has refuses all
assignments:
  new-1: {node: b1}
pending:
  racked: {message: missing required label}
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
metadata: {name: old-0, labels: {app: web, revision: old}}
spec:
  schedulerName: dra-scheduler
  nodeName: b1
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: old-1, labels: {app: web, revision: old}}
spec:
  schedulerName: dra-scheduler
  nodeName: b1
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: new-0, labels: {app: web, revision: new}}
spec:
  schedulerName: dra-scheduler
  nodeName: a1
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: new-1, labels: {app: web, revision: new}}
spec:
  schedulerName: dra-scheduler
  topologySpreadConstraints:
  - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: web}}, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, matchLabelKeys: [revision]}
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: racked, labels: {app: web}}
spec:
  schedulerName: dra-scheduler
  topologySpreadConstraints:
  - {topologyKey: rack, labelSelector: {matchLabels: {app: web}}, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}
  containers: [{name: main, image: example.com/app}]
