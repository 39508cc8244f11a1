# Speech runs a job within its quota on gpu-1. Vision has no quota, and borrows gpu-2.
apiVersion: v1
kind: Node
metadata: {name: gpu-1}
status: {capacity: {cpu: "16", nvidia.com/gpu: "4"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: gpu-2}
status: {capacity: {cpu: "16", nvidia.com/gpu: "4"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: speech}
spec: {resources: {gpu: {quota: 4}}}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: vision}
spec: {resources: {gpu: {quota: 0, limit: -1, overQuotaWeight: 1}}}
---
apiVersion: v1
kind: Pod
metadata:
  name: asr-0
  labels: {kai.scheduler/queue: speech}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: asr, uid: asr, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: gpu-1
  containers: [{name: main, image: example.com/app, resources: {limits: {nvidia.com/gpu: 4}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: detect-0
  labels: {kai.scheduler/queue: vision}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: detect, uid: detect, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: gpu-2
  containers: [{name: main, image: example.com/app, resources: {limits: {nvidia.com/gpu: 4}}}]
