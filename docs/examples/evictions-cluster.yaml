# Queue research holds three of four GPUs. A gang of queue training needs two in one rack.
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {rack: a}}
status: {capacity: {cpu: "16", nvidia.com/gpu: "2"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {rack: b}}
status: {capacity: {cpu: "16", nvidia.com/gpu: "2"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: research}
spec: {resources: {gpu: {quota: 1}}}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: training}
spec: {resources: {gpu: {quota: 3}}}
---
apiVersion: kai.scheduler/v1alpha1
kind: Topology
metadata: {name: racks}
spec: {levels: [{nodeLabel: rack}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: sweep-0
  labels: {kai.scheduler/queue: research}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: sweep, uid: sweep, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: node-a
  containers: [{name: main, image: example.com/app, resources: {limits: {nvidia.com/gpu: 1}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: sweep-1
  labels: {kai.scheduler/queue: research}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: sweep, uid: sweep, controller: true}]
spec:
  schedulerName: dra-scheduler
  nodeName: node-a
  containers: [{name: main, image: example.com/app, resources: {limits: {nvidia.com/gpu: 1}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: notebook
  labels: {kai.scheduler/queue: research, kai.scheduler/preemptibility: non-preemptible}
spec:
  schedulerName: dra-scheduler
  nodeName: node-b
  containers: [{name: main, image: example.com/app, resources: {limits: {nvidia.com/gpu: 1}}}]
---
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: train}
spec: {minMember: 2, queue: training, topologyConstraint: {topology: racks, requiredTopologyLevel: rack}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: train}
spec:
  parallelism: 2
  template:
    metadata: {annotations: {pod-group-name: train}}
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: example.com/app, resources: {limits: {nvidia.com/gpu: 1}}}]
