# The cluster of the examples in pod-rules.yaml.
apiVersion: v1
kind: Node
metadata: {name: a1, labels: {topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: 4, memory: 16Gi}}
---
apiVersion: v1
kind: Node
metadata: {name: b1, labels: {topology.kubernetes.io/zone: b}}
status:
  allocatable: {cpu: 4, memory: 16Gi}
  declaredFeatures: [UserNamespacesHostNetworkSupport]
  images: [{names: ["example.com/model:1"], sizeBytes: 3000000000}]
---
apiVersion: v1
kind: Node
metadata: {name: b2, labels: {topology.kubernetes.io/zone: b}}
spec: {taints: [{key: gpu, effect: NoSchedule}]}
status: {allocatable: {cpu: 4, memory: 16Gi}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: b2}
spec:
  driver: gpu.example.com
  nodeName: b2
  pool: {name: b2, generation: 1, resourceSliceCount: 1}
  devices: [{name: gpu-0}]
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu}
spec: {extendedResourceName: example.com/gpu}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disk, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: disk.example.com
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: a1}
spec: {drivers: [{name: disk.example.com, nodeID: a1, allocatable: {count: 1}}]}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-1}
spec:
  storageClassName: disk
  accessModes: [ReadWriteOncePod]
  capacity: {storage: 100Gi}
  csi: {driver: disk.example.com, volumeHandle: disk-1}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [b]}]}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: dataset}
spec: {volumeName: disk-1, accessModes: [ReadWriteOncePod], resources: {requests: {storage: 100Gi}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-2, labels: {topology.kubernetes.io/zone: b}}
spec:
  storageClassName: disk
  accessModes: [ReadWriteOnce]
  capacity: {storage: 100Gi}
  csi: {driver: disk.example.com, volumeHandle: disk-2}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: archive}
spec: {volumeName: disk-2, accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Gi}}}
