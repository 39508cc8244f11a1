# The cluster of operate/scaling.md: a node and a Queue in the shard east, and one of each in the default shard.
apiVersion: v1
kind: Node
metadata: {name: gpu-1, labels: {kai.scheduler/node-pool: east}}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "8"}
---
apiVersion: v1
kind: Node
metadata: {name: gpu-3}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "8"}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: research, labels: {kai.scheduler/node-pool: east}}
spec: {resources: {gpu: {quota: 4}}}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: serving}
spec: {resources: {gpu: {quota: 4}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: sweep}
spec:
  parallelism: 3
  template:
    metadata:
      labels: {kai.scheduler/node-pool: east, kai.scheduler/queue: research}
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 4}}}]
