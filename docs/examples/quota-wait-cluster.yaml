# Eight GPUs, and quotas that add up to ten. The vision team uses its six, and the speech team asks for its four.
apiVersion: v1
kind: Node
metadata: {name: n1}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110", nvidia.com/gpu: "8"}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: speech}
spec:
  resources:
    gpu: {quota: 4}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: vision}
spec:
  resources:
    gpu: {quota: 6}
---
apiVersion: v1
kind: Pod
metadata:
  name: detect
  labels: {kai.scheduler/queue: vision}
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 6}}}]
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata:
  name: asr
  labels: {kai.scheduler/queue: speech}
spec:
  schedulerName: dra-scheduler
  containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 4}}}]
