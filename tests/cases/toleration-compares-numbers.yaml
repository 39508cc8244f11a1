apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a toleration with Gt opens the nodes whose taint has a larger value
featureGates: {TaintTolerationComparisonOperators: true}
assignments:
  critical: {node: n2}
---
apiVersion: v1
kind: Node
metadata: {name: n1}
spec: {taints: [{key: example.com/tier, value: "2", effect: NoSchedule}]}
status: {allocatable: {cpu: "8", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2}
spec: {taints: [{key: example.com/tier, value: "10", effect: NoSchedule}]}
status: {allocatable: {cpu: "8", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: critical}
spec:
  schedulerName: dra-scheduler
  tolerations: [{key: example.com/tier, operator: Gt, value: "3"}]
  containers:
  - name: main
    image: example.com/app
