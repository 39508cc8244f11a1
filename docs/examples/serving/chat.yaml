apiVersion: apps/v1
kind: Deployment
metadata:
  name: chat
  uid: chat
  labels: {kai.scheduler/queue: apps, kai.scheduler/preemptibility: semi-preemptible}
spec:
  replicas: 4
  selector: {matchLabels: {app: chat}}
  template:
    metadata: {labels: {app: chat}}
    spec:
      schedulerName: dra-scheduler
      containers: [{name: main, image: server, resources: {limits: {nvidia.com/gpu: 1}}}]
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: chat-v1
  uid: chat-v1
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: chat, uid: chat, controller: true}]
spec: {replicas: 4}
---
apiVersion: v1
kind: Pod
metadata:
  name: chat-0
  labels: {app: chat}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: chat-v1, uid: chat-v1, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  containers: [{name: main, image: server, resources: {limits: {nvidia.com/gpu: 1}}}]
status: {phase: Running, startTime: "2026-05-04T10:00:00Z"}
---
apiVersion: v1
kind: Pod
metadata:
  name: chat-1
  labels: {app: chat}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: chat-v1, uid: chat-v1, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  containers: [{name: main, image: server, resources: {limits: {nvidia.com/gpu: 1}}}]
status: {phase: Running, startTime: "2026-05-04T10:00:00Z"}
---
apiVersion: v1
kind: Pod
metadata:
  name: chat-2
  labels: {app: chat}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: chat-v1, uid: chat-v1, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  containers: [{name: main, image: server, resources: {limits: {nvidia.com/gpu: 1}}}]
status: {phase: Running, startTime: "2026-05-04T10:00:00Z"}
---
apiVersion: v1
kind: Pod
metadata:
  name: chat-3
  labels: {app: chat}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: chat-v1, uid: chat-v1, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: n1
  containers: [{name: main, image: server, resources: {limits: {nvidia.com/gpu: 1}}}]
status: {phase: Running, startTime: "2026-05-04T10:00:00Z"}
