apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: a pod that restarts all its containers goes to the node whose kubelet can do that
assignments:
  trainer: {node: n2}
---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "8", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2}
status: {allocatable: {cpu: "8", memory: 64Gi, pods: "110"}, declaredFeatures: [RestartAllContainersOnContainerExits]}
---
apiVersion: v1
kind: Pod
metadata: {name: trainer}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    restartPolicy: Never
    restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: In, values: [3]}}]
