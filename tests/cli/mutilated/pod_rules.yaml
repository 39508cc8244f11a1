# Affinity, spread and storage. `world` is mutilated; the neighbour is that of devices.yaml.
world:
- {apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: a}}, status: {allocatable: {cpu: 8, pods: 9}}}
- {apiVersion: v1, kind: Service, metadata: {name: db}, spec: {selector: {app: db}}}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: std, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
  provisioner: disk.example.com
  volumeBindingMode: WaitForFirstConsumer
  allowedTopologies: [{matchLabelExpressions: [{key: zone, values: [a]}]}]
- {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: disk.example.com}, spec: {storageCapacity: true}}
- apiVersion: storage.k8s.io/v1
  kind: CSINode
  metadata: {name: n1, uid: u1}
  spec: {drivers: [{name: disk.example.com, nodeID: n1, topologyKeys: [zone], allocatable: {count: 8}}]}
- apiVersion: storage.k8s.io/v1
  kind: CSIStorageCapacity
  metadata: {name: a, uid: u2}
  storageClassName: std
  nodeTopology: {matchExpressions: &in_a [{key: zone, operator: In, values: [a]}]}
  capacity: 9Gi
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: disk, uid: u3}
  spec:
    accessModes: [ReadWriteOnce]
    capacity: {storage: 1Gi}
    storageClassName: std
    csi: {driver: disk.example.com, volumeHandle: h}
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: *in_a}]}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: data}
  spec: &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db}
  spec:
    selector: &db {matchLabels: {app: db}}
    volumeClaimTemplates: [{metadata: {name: data}, spec: *claim}]
    template:
      metadata: {labels: {app: db}}
      spec:
        schedulerName: dra-scheduler
        containers: [{name: c}]
        topologySpreadConstraints: &spread
        - {topologyKey: zone, maxSkew: 2, minDomains: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: *db, matchLabelKeys: [k]}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web}
  spec: {selector: {matchExpressions: *in_a}, template: {spec: {schedulerName: dra-scheduler, containers: []}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: victim, uid: u4, labels: {app: db}}
  spec:
    schedulerName: dra-scheduler
    containers: [{name: c}]
    topologySpreadConstraints: *spread
    affinity:
      podAffinity:
        requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: *db, namespaceSelector: {}}]
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {matchExpressions: *in_a}}]
        preferredDuringSchedulingIgnoredDuringExecution: [{weight: 5, podAffinityTerm: {topologyKey: zone, labelSelector: *db}}]
    volumes:
    - {name: data, persistentVolumeClaim: {claimName: data}}
    - {name: tmp, ephemeral: {volumeClaimTemplate: {spec: *claim}}}
