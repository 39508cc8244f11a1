# The volume and the devices decide together: node-1 has the smaller volume, but only node-2 has GPUs.
# kubelet starts the container only after it has mounted the bound volume.
name: local-volume-and-device
nodes: {node-1: [], node-2: [gpu]}
steps:
  - apply:
      - apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: local}
        provisioner: kubernetes.io/no-provisioner
        volumeBindingMode: WaitForFirstConsumer
      - apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data}
        spec: {storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
      - apiVersion: v1
        kind: PersistentVolume
        metadata: {name: disk-1}
        spec: &disk
          storageClassName: local
          accessModes: [ReadWriteOnce]
          capacity: {storage: 1Gi}
          local: {path: /run/node/log}
          nodeAffinity:
            required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node-1]}]}]}
  - pods:
      trainer:
        volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
        containers: [{name: main, resources: {limits: {example.com/gpu: 1}}, volumeMounts: [{name: data, mountPath: /data}]}]
  - pending: {trainer: didn't find available persistent volumes to bind}
  - apply:
      - apiVersion: v1
        kind: PersistentVolume
        metadata: {name: disk-2}
        spec:
          <<: *disk
          capacity: {storage: 2Gi}
          nodeAffinity:
            required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node-2]}]}]}
  - sees: {trainer: {main: 1}}
  - running: {node-2/dra: 1}
  - objects:
      v1/persistentvolumes: [{status: {phase: Available}}, {status: {phase: Bound}, spec: {claimRef: {name: data}}}]
