# An example for each rule of reference/placement.md. Each is part of the pod spec of a Deployment with the label app: web.
# Its last lines give the outcome on pod-rules-cluster.yaml, whose nodes have 4 CPUs each:
#   a1, in zone a, attaches at most one volume.
#   b1, in zone b, declares UserNamespacesHostNetworkSupport and has the image example.com/model:1.
#   b2, in zone b, has one GPU and the taint gpu.
--- # NodeAffinity, NodeName, NodeUnschedulable, NodeInitialized
nodeSelector: {topology.kubernetes.io/zone: b}
# web-0: b1
--- # TaintToleration
nodeSelector: {kubernetes.io/hostname: b2}
# web-0: pending, node(s) had untolerated taint(s)
--- # NodePorts
containers: [{name: main, ports: [{containerPort: 80, hostPort: 80}]}]
# web-0: a1
# web-1: b1
# web-2: pending, node(s) didn't have free ports
--- # NodeResourcesFit
resources: {requests: {cpu: 3}}
# web-0: a1
# web-1: b1
# web-2: pending, Insufficient cpu
--- # NodeDeclaredFeatures
hostNetwork: true
hostUsers: false
# web-0: b1
--- # InterPodAffinity
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
    - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: web}}}
# web-0: a1
# web-1: b1
# web-2: pending, didn't match pod anti-affinity rules
--- # PodTopologySpread
topologySpreadConstraints:
- {topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
# web-0: a1
# web-1: b1
# web-2: pending, b2 has 0 but only tainted nodes
--- # VolumeBinding
nodeSelector: {topology.kubernetes.io/zone: a}
volumes: [{name: data, persistentVolumeClaim: {claimName: dataset}}]
# web-0: pending, didn't match PersistentVolume's node affinity: volume "data" (PVC dataset, PV disk-1)
--- # VolumeZone
volumes: [{name: data, persistentVolumeClaim: {claimName: archive}}]
# web-0: b1
--- # VolumeRestrictions
volumes: [{name: data, persistentVolumeClaim: {claimName: dataset}}]
# web-0: b1
# web-1: pending, ReadWriteOncePod access mode already in-use by another pod: pod default/web-0 uses dataset
--- # NodeVolumeLimits
nodeSelector: {topology.kubernetes.io/zone: a}
volumes:
- name: scratch
  ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}
# web-0: a1
# web-1: pending, node(s) exceed max volume count
--- # DynamicResources, NodeAllocatableResources, DevicePluginMigration
tolerations: [{key: gpu, operator: Exists}]
containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]
volumes: [{name: data, persistentVolumeClaim: {claimName: dataset}}]
# web-0: b2
--- # ImageLocality, NodeResourcesBalancedAllocation
containers: [{name: main, image: "example.com/model:1"}]
# web-0: b1
