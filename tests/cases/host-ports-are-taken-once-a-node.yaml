apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a host port is free for one pod a node
assignments:
  a: {node: [n1, n2]}
  b: {node: [n1, n2]}
pending:
  c: {message: "on 2: node(s) didn't have free ports for the requested pod ports: 8443/TCP", reasons: {HostPortTaken: 2}}
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  schedulerName: dra-scheduler
  containers:
  - {name: main, image: example.com/app, ports: [{containerPort: 8443, hostPort: 8443}]}
---
apiVersion: v1
kind: Pod
metadata: {name: b}
spec:
  schedulerName: dra-scheduler
  containers:
  - {name: main, image: example.com/app, ports: [{containerPort: 8443, hostPort: 8443}]}
---
apiVersion: v1
kind: Pod
metadata: {name: c}
spec:
  schedulerName: dra-scheduler
  containers:
  - {name: main, image: example.com/app, ports: [{containerPort: 8443, hostPort: 8443}]}
