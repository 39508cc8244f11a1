apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a pod with a binding rule that this release cannot keep is refused, not placed against the rule
pending:
  apart: {message: podAntiAffinity}
  spread: {message: topology spread}
  stored: {message: persistentvolumeclaim "data" not found}
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: apart, labels: {app: x}}
spec:
  schedulerName: dra-scheduler
  affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: x}}}]}}
  containers:
  - name: main
    image: example.com/app
---
apiVersion: v1
kind: Pod
metadata: {name: spread, labels: {app: x}}
spec:
  schedulerName: dra-scheduler
  topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: x}}}]
  containers:
  - name: main
    image: example.com/app
---
apiVersion: v1
kind: Pod
metadata: {name: stored}
spec:
  schedulerName: dra-scheduler
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers:
  - name: main
    image: example.com/app
