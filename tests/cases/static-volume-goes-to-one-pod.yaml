apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: an available PersistentVolume draws one pod to its zone, and is not given to a second claim
assignments:
  a: {node: n2}
pending:
  b: {message: "didn't find available persistent volumes to bind", reasons: {VolumeBindConflict: 2}}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {topology.kubernetes.io/zone: z1}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {topology.kubernetes.io/zone: z2}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: static}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  storageClassName: static
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  csi: {driver: disk.example.com, volumeHandle: disk}
  nodeAffinity:
    required:
      nodeSelectorTerms:
      - matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [z2]}]
status: {phase: Available}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: of-a}
spec: {storageClassName: static, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: of-b}
spec: {storageClassName: static, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  schedulerName: dra-scheduler
  containers: [{name: main, image: example.com/app}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: of-a}}]
---
apiVersion: v1
kind: Pod
metadata: {name: b}
spec:
  schedulerName: dra-scheduler
  containers: [{name: main, image: example.com/app}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: of-b}}]
