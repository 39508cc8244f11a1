apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: the greatest init container or the sum of containers and sidecars counts, overhead on top, limits where requests are missing
assignments:
  fits: {node: n1}
pending:
  too-large: {message: "Insufficient cpu, needs 17"}
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2}
status: {allocatable: {cpu: "1", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: fits}
spec:
  schedulerName: dra-scheduler
  overhead: {cpu: 500m}
  initContainers:
  - {name: agent, image: example.com/app, restartPolicy: Always, resources: {requests: {cpu: "2"}}}
  - {name: unpack, image: example.com/app, resources: {requests: {cpu: "9"}}}
  containers:
  - {name: a, image: example.com/app, resources: {requests: {cpu: "6"}}}
  - {name: b, image: example.com/app, resources: {limits: {cpu: "7"}}}
---
apiVersion: v1
kind: Pod
metadata: {name: too-large}
spec:
  schedulerName: dra-scheduler
  priority: -1
  initContainers:
  - {name: agent, image: example.com/app, restartPolicy: Always, resources: {requests: {cpu: "8"}}}
  - {name: unpack, image: example.com/app, resources: {requests: {cpu: "9"}}}
  containers:
  - {name: a, image: example.com/app, resources: {requests: {cpu: "6"}}}
