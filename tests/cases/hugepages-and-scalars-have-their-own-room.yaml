apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: huge pages, ephemeral storage, the number of pods and unknown scalars are counted like cpu and memory
assignments:
  a-huge: {node: n1}
pending:
  b-huge: {message: Insufficient hugepages-2Mi}
  disk: {message: Insufficient ephemeral-storage}
  z-last: {message: Too many pods}
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "1", hugepages-2Mi: 1Gi, ephemeral-storage: 10Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: a-huge}
spec:
  schedulerName: dra-scheduler
  priority: 10
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {hugepages-2Mi: 600Mi, memory: 1Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: b-huge}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {hugepages-2Mi: 600Mi, memory: 1Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: disk}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {requests: {ephemeral-storage: 20Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: z-last}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
