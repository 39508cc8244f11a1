apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a pending pod's message counts each reason over the nodes
pending:
  picky:
    message: ["0/5 nodes fit", "on 1: node(s) were unschedulable", "example.com/reserved=yes:NoSchedule", "nodeSelector disk=fast", "Insufficient memory, needs 32Gi"]
    condition: ["0/5 nodes fit: on 1: node(s) were unschedulable", "example.com/reserved=yes:NoSchedule", "Insufficient memory, needs 32Gi"]
    reasons: {NodeUnschedulable: 1, UntoleratedTaint: 1, NodeSelectorMismatch: 2, InsufficientResource: 1}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {disk: fast}}
spec: {unschedulable: true}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {disk: fast}}
spec: {taints: [{key: example.com/reserved, value: "yes", effect: NoSchedule}]}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n3}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n4, labels: {disk: slow}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n5, labels: {disk: fast}}
status: {allocatable: {cpu: "16", memory: 16Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: picky}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {disk: fast}
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {memory: 32Gi}}
