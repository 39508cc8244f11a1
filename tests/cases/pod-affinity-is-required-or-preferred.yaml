apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: pods join the zone or the host of another pod, and wait if a required one is missing
assignments:
  required: {node: b1}
  preferred: {node: a2}
pending:
  lonely: {message: pods with app=queue}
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
  nodeName: b1
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: cache, labels: {app: cache}}
spec:
  schedulerName: dra-scheduler
  nodeName: a2
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: required, labels: {app: web}}
spec:
  schedulerName: dra-scheduler
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db}}}
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: preferred, labels: {app: web}}
spec:
  schedulerName: dra-scheduler
  affinity:
    podAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - {weight: 10, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: cache}}}}
  containers: [{name: main, image: example.com/app}]
---
apiVersion: v1
kind: Pod
metadata: {name: lonely, labels: {app: web}}
spec:
  schedulerName: dra-scheduler
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: queue}}}
  containers: [{name: main, image: example.com/app}]
