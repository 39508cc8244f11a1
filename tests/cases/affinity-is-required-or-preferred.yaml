apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: required node affinity excludes nodes, preferred affinity chooses among the others
assignments:
  required: {node: [a2, b1]}
  preferred: {node: b1}
pending:
  impossible: {message: "node(s) didn't match Pod's node affinity/selector: required affinity"}
---
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {zone: a, size: "4"}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: a2, labels: {zone: a, size: "8"}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: b1, labels: {zone: b, size: "8"}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: required}
spec:
  schedulerName: dra-scheduler
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
        - matchExpressions: [{key: size, operator: Gt, values: ["4"]}, {key: zone, operator: Exists}]
  containers:
  - name: main
    image: example.com/app
---
apiVersion: v1
kind: Pod
metadata: {name: preferred}
spec:
  schedulerName: dra-scheduler
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - {weight: 10, preference: {matchExpressions: [{key: zone, operator: In, values: [a]}]}}
      - {weight: 50, preference: {matchExpressions: [{key: zone, operator: In, values: [b]}]}}
  containers:
  - name: main
    image: example.com/app
---
apiVersion: v1
kind: Pod
metadata: {name: impossible}
spec:
  schedulerName: dra-scheduler
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
        - matchExpressions: [{key: zone, operator: NotIn, values: [a, b]}]
  containers:
  - name: main
    image: example.com/app
