apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a pod that is being resized from 7 cpus to 2 still holds 7
pending:
  web: {message: "Insufficient cpu, needs 3 (1 free at most)"}
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "8", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: shrinking}
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "2"}}
status:
  phase: Running
  containerStatuses:
  - {name: main, image: example.com/app, imageID: "", ready: true, restartCount: 0, allocatedResources: {cpu: "2"}, resources: {requests: {cpu: "7"}}}
---
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {cpu: "3"}}
