# Worlds in the shorthand of dra_builders, on the nodes a1 and b1 (zones a and b) unless they have `nodes`.
# `finds` has one pattern for each finding of `dra check`, in its order; `*` stands for any text.
a sound spread:
  pods:
    web:
      <<: &web {labels: {app: web}, metadata: {ownerReferences: [{kind: ReplicaSet, name: web, uid: u, controller: true}]}}
      count: 5
      spread: &by_zone [{by: zone, of: {app: web}}]
the empty selector spreads nothing:
  pods: {web: {spread: [{by: host, of: {app: web}, soft: true}, {by: zone, of: {}}], <<: *web}}
  finds: ["warning Pod default/web $.spec.topologySpreadConstraints[1].labelSelector: is {}, which counts no pods*"]
label keys fill the empty selector:
  pods: {web: {spread: [{by: zone, of: {}, matchLabelKeys: [app]}], <<: *web}}
the empty selector of a preference takes all pods:
  pods: {web: {affinity: [{by: zone, of: {}, weight: 1}], anti: [{by: zone, of: {app: db}}]}}
  finds: ["warning *podAffinity.preferred*[0].podAffinityTerm.labelSelector: is {}, which selects all pods in namespace default"]
a missing selector:
  pods: {web: {spread: [{by: zone}]}}
  finds: ["warning *[0].labelSelector: is missing*"]
a spread that counts other pods:
  pods: {web: {labels: {app: shop}, spread: *by_zone}}
  finds: ["warning *labelSelector: selects pods with app=web in namespace default, but not this pod*"]
a selector that contradicts itself:
  pods: {web: {anti: [{by: zone, labelSelector: {matchLabels: {app: a}, matchExpressions: [{key: app, operator: DoesNotExist}]}}]}}
  finds: ["error *labelSelector: selects no pods: its requirements for app contradict*"]
a topology key that no node has:
  pods: {web: {spread: [{by: rack, of: {app: web}}], <<: *web}}
  finds: ["warning * $.spec: web fits no node*missing required label*", "warning *[0].topologyKey: no node or NodePool*rack"]
a topology key that new nodes have:
  pools: {default: {labels: {rack: r1}}}
  types: {small: {}}
  pods: {web: {spread: [{by: rack, of: {app: web}}], <<: *web}}
without nodes nothing is known of keys:
  nodes: {}
  pods: {web: {spread: [{by: rack, of: {app: web}}], <<: *web}}
more domains are required than there are:
  pods: {web: {count: 3, spread: [{by: zone, of: {app: web}, minDomains: 3}], <<: *web}}
  finds: ["warning * $.spec.topologySpreadConstraints: only 2 of 3 replicas*minDomains is 3*"]
a tainted zone holds the minimum down:
  nodes: {a1: {labels: {zone: a}}, b1: {labels: {zone: b}, taints: ["k=v:NoSchedule"]}}
  pods: {web: {count: 3, spread: *by_zone, <<: *web}}
  finds: ["warning * $.spec.topologySpreadConstraints: only 1 of 3 replicas*"]
anti-affinity by zone allows one replica in each:
  pods: {web: {count: 3, anti: *by_zone, <<: *web}}
  finds: ["warning * $.spec.affinity.podAntiAffinity: only 2 of 3 replicas*"]
new nodes take the replicas that avoid each other:
  pools: {default: {}}
  types: {small: {}}
  pods: {web: {count: 3, anti: [{by: host, of: {app: web}}], <<: *web}}
anti-affinity that only excludes labels:
  pods: {web: {anti: [{by: host, of: {}, mismatchLabelKeys: [app], namespaceSelector: {}}], <<: *web}}
  finds: ["warning *podAntiAffinity.required*[0].labelSelector: selects pods with app!=web in all namespaces, even those without*"]
anti-affinity against a DaemonSet:
  objects:
    agent:
      {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: {template: {metadata: {labels: {app: web}}, spec: {containers: []}}}}
  pods: {web: {anti: [{by: host, of: {app: web}}]}}
  finds: ["warning *labelSelector: also selects the pods of DaemonSet agent*"]
affinity and anti-affinity for the same pods:
  pods: {web: {affinity: [{by: zone, of: {app: db, role: main}}], anti: [{by: zone, of: {app: db}}]}}
  finds: ["error *podAntiAffinity.required*[0]: contradicts the pod's affinity*"]
the same zone but another host is no contradiction:
  pods: {web: {affinity: [{by: zone, of: {app: db}}], anti: [{by: host, of: {app: db}}]}}
a node selector that no node has:
  pods: {web: {selector: {disk: ssd}}}
  finds: ["warning * $.spec: web fits no node of the input, even with no other pods: 0/2 nodes fit*"]
a full cluster is no finding:
  nodes: {a1: {cpu: 1}}
  pods: {old: {runs: a1}, web: {}, other: {}}
a claim whose class does not exist:
  storageClasses: {std: {}}
  pvcs: {data: {class: fast}}
  pods: {web: {volumes: [data]}}
  finds: ["error PersistentVolumeClaim default/data $.spec.storageClassName: expected a StorageClass of the input, got fast"]
the class may be missing from an input without classes:
  pvcs: {data: {}}
  finds: ["warning PersistentVolumeClaim default/data $.spec.storageClassName: *"]
a template whose class does not exist:
  storageClasses: {std: {}}
  pods:
    web:
      volumes:
      - name: tmp
        ephemeral: {volumeClaimTemplate: {spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}}
  finds: ["error Pod default/web $.spec.volumes[0]: claim web-tmp from its template: *got fast"]
a claim of another namespace:
  storageClasses: {std: {}}
  pvcs: {team/data: {}}
  pods: {web: {volumes: [data]}}
  finds: ["warning * $.spec.volumes[0].persistentVolumeClaim.claimName: *cannot use the one in namespace team"]
a volume of another claim:
  pvs: {disk: {claim: gone}}
  pvcs: {data: {pv: disk}}
  finds: ["warning PersistentVolume disk $.spec.claimRef: *default/gone*", "error * $.spec.volumeName: *another claim, default/gone"]
a class without a mode:
  objects: {std: {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: std}, provisioner: csi}}
  finds: ["warning StorageClass std $.volumeBindingMode: is not set, which means Immediate*"]
capacities that say nothing, or too much:
  storageClasses: {std: {}, other: {driver: silent}}
  csiDrivers: {csi: {capacity: true}}
  capacities:
    far: {size: 1Gi, at: {zone: c}}
    ignored: {class: other, size: 1Gi, at: {zone: a}}
    nowhere: {size: 1Gi, at: nowhere}
    sound: {size: 1Gi, at: {zone: a}}
    thin: {size: 1Gi, max: 2Gi, at: {zone: a}}
  finds: ["*/far $.nodeTopology: selects no node*", "*/ignored *no CSIDriver silent*", "*/nowhere $.nodeTopology: is not set*", "*/thin $.maximumVolumeSize*"]
replicas that share a ReadWriteOncePod claim:
  pvs: {disk: {claim: data}}
  pvcs: {data: {pv: disk, modes: [ReadWriteOncePod]}}
  pods: {web: {count: 2, volumes: [data], <<: *web}}
  finds: ["warning * $.spec.volumes: only 1 of 2 replicas*ReadWriteOncePod*"]
the volume is in another zone than the devices: &apart
  objects:
    class: {apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: a}, spec: {}}
  claims: {gpu: [r]}
  slices: [{node: a1, devices: [gpu]}]
  pvs: {disk: {claim: data, at: {zone: [b]}}}
  pvcs: {data: {pv: disk}}
  pods: {train: {claims: [gpu], volumes: [data]}}
  finds: ["warning Pod default/train $.spec.volumes: *its volumes are in b (node b1), the devices that it needs in a (node a1)"]
a new node can have devices in the zone of the volume:
  <<: *apart
  pools: {default: {}}
  types: {gpu: {zones: [b], devices: {a: 1}}}
  finds: []
an ephemeral volume without a template:
  pods: {web: {volumes: [{name: tmp, ephemeral: {}}]}}
  finds: ["warning * $.spec.volumes[0].ephemeral: expected a volumeClaimTemplate, or the claim default/web-tmp"]
a pod with a nodeName never gets a delayed volume:
  storageClasses: {std: {}}
  pvcs: {data: {}, selected: {node: a1}}
  pods: {web: {runs: a1, volumes: [data, selected]}}
  finds: ["warning * $.spec.nodeName: bypasses the scheduler, so claim data never*"]
an instance type lacks the attach limit of a driver that has one:
  pools: {default: {}}
  types: {known: {spec: {volumeAttachLimits: {csi: 9}}}, silent: {}}
  csiNodes: {a1: {limits: {csi: 9}}}
  storageClasses: {std: {}, nfs: {driver: nfs}, ebs: {driver: kubernetes.io/aws-ebs}}
  finds: ["warning StorageClass ebs *ebs.csi.aws.com*known, silent", "warning StorageClass std *limit for csi*InstanceType silent"]
an empty label is a domain:
  nodes: {a1: {labels: {zone: a}}, odd: {labels: {zone: ""}}}
  pods: {web: {labels: {app: web}, spread: [{by: zone, of: {app: web}}]}}
  finds: ["warning *topologyKey: is empty on node odd*"]
new nodes have the former names of labels:
  pools: {default: {}}
  types: {t: {}}
  pods: {web: {labels: {app: web}, spread: [{by: failure-domain.beta.kubernetes.io/zone, of: {app: web}}]}}
