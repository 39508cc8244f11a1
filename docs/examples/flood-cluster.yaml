# The cluster of "Stop one user from flooding a queue" in operate/recipes.md: Alice submits 20 pods, and then Bob submits 4.
apiVersion: v1
kind: Node
metadata: {name: n1}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "8"}
---
apiVersion: batch/v1
kind: Job
metadata: {name: sweep, namespace: alice, creationTimestamp: "2026-05-04T10:00:00Z"}
spec:
  parallelism: 20
  template:
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 1}}}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: tune, namespace: bob, creationTimestamp: "2026-05-04T11:00:00Z"}
spec:
  parallelism: 4
  template:
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 1}}}]
