plugin: VolumeBinding
anchors:
- &unbound pod has unbound immediate PersistentVolumeClaims
- &bind node(s) didn't find available persistent volumes to bind
- &affinity node(s) didn't match PersistentVolume's node affinity
- &storage node(s) did not have enough free storage
- &dynamic {std: {}}
- &tracked {csi: {capacity: true}}
- &two {volumes: [c, d]}
base:
  nodes: {a: {labels: {zone: z1}}, b: {labels: {zone: z1}}, x: {labels: {zone: z2}}}
  storageClasses: {std: {static: true}, now: {mode: Immediate}}
  pvcs: {c: {}}
  pod: {volumes: [c]}
cases:
- {line: 142, name: no claims, pod: {volumes: [{name: v, emptyDir: {}}]}, skips: true}
- {line: 143, name: a bound claim, pvcs: {c: {pv: v}}, pvs: {v: {claim: c}}, fits: [a, b, x], scores: {a: 0, b: 0, x: 0}}
- line: [144, 185]
  name: a missing claim is waited for by namespace and name
  storageClasses: *dynamic
  pod: *two
  rejects: persistentvolumeclaim "d" not found
  then:
  - {pvcs: {other/d: {}}, wakes: false, rejects: not found in namespace default}
  - {pvcs: {e: {}}, wakes: false}
  - {pvcs: {d: {}}, wakes: true, fits: [a, b, x]}
- line: [145, 149, 155]
  name: an immediate claim has to be bound completely
  pvcs: {c: {class: now}}
  rejects: [*unbound, c waits for a volume of StorageClass now]
  then:
  - {pvs: {v: {claim: c, at: {host: b}}}, pvcs: {c: {spec: {volumeName: v}}}, rejects: [*unbound, is being bound]}
  - {pvcs: {c: {pv: v}}, wakes: true, fits: [b], refuses: *affinity}
- {line: 149, name: a delayed claim with only a volume name, pvcs: {c: {spec: {volumeName: v}}}, rejects: *unbound}
- line: [146, 150, 160]
  name: a static volume
  fits: []
  refuses: [*bind, "1Gi volume of StorageClass std, which has no provisioner"]
  then:
  - {pvs: {v: {at: {host: a}}}, wakes: true, fits: [a], refuses: *bind}
  - {pvs: {v: {at: {host: x}}}, fits: [x]}
- line: [147, 153]
  name: both reasons
  pod: *two
  pvcs: {c: {pv: v}, d: {}}
  pvs: {v: {claim: c, at: {zone: z3}}}
  refuses: [*affinity, *bind]
- line: 148
  name: the volume is gone
  pvcs: {c: {pv: v}}
  refuses: pvc(s) bound to non-existent pv(s)
  then:
  - {pvs: {v: {claim: c}}, wakes: true, fits: [a, b, x]}
  - {pvs: null, pvcs: {c: {status: {phase: Lost}}}, rejects: '"c" bound to non-existent persistentvolume "v"'}
- {name: a claim that is being deleted, pvcs: {c: {metadata: {deletionTimestamp: "2030-01-01T00:00:00Z"}}}, rejects: is being deleted}
- line: [151, 152]
  name: two claims need two volumes, in any order
  pod: *two
  pvcs: {c: {}, d: {size: 5Gi}}
  pvs: {small: {at: {host: a}}, large: {size: 5Gi, at: {zone: z1}}}
  fits: [a]
  refuses: *bind
  then:
  - {pod: {volumes: [d, c]}, fits: [a]}
  - {pvcs: {c: {pv: v}}, pvs: {v: {claim: c}}, fits: [a, b]}
- name: a claim that is mounted twice needs one volume
  pod: {volumes: [c, {name: again, persistentVolumeClaim: {claimName: c}}]}
  pvs: {v: {at: {host: a}}}
  fits: [a]
- line: 154
  name: volumes that do not match
  pvcs: {c: {spec: {selector: {matchExpressions: [{key: slow, operator: DoesNotExist}]}}}}
  pvs:
    unselected: {labels: {slow: "yes"}}
    block: {spec: {volumeMode: Block}}
    read-only: {modes: [ReadOnlyMany]}
    other-class: {class: now}
    other-attributes: {spec: {volumeAttributesClassName: gold}}
    small: {size: 1Mi}
    released: {status: {phase: Released}}
    deleting: {metadata: {deletionTimestamp: "2030-01-01T00:00:00Z"}}
    of-nobody: {claim: gone}
    of-an-earlier-claim: {claim: c, spec: {claimRef: {uid: earlier}}}
    right: {at: {host: x}, modes: [ReadWriteOnce, ReadOnlyMany]}
  fits: [x]
  refuses: *bind
- {name: a reserved volume excludes all others, pvs: {v: {claim: c, at: {host: b}}, w: {}}, fits: [b], refuses: PersistentVolume v reserved}
- line: 156
  name: one unbound immediate claim is enough
  pod: *two
  pvcs: {c: {}, d: {class: now}}
  pvs: {v: {}}
  rejects: *unbound
  then: [{pvcs: {c: {pv: v}}, rejects: *unbound}]
- line: [157, 185]
  name: a generic ephemeral volume
  pod: {volumes: [{scratch: tmp}]}
  pvs: {v: {at: {host: a}}}
  rejects: waiting for ephemeral volume controller to create the persistentvolumeclaim "incoming-tmp"
  then:
  - {pvcs: {incoming-tmp: {of: other}}, wakes: true, rejects: pod is not owner}
  - {pvcs: {incoming-tmp: {of: incoming}}, wakes: true, fits: [a], refuses: *bind}
  - {pvcs: {incoming-tmp: {pv: v}}, fits: [a], refuses: *affinity}
- line: 158
  name: what has no volume is provisioned
  storageClasses: {std: {}, local: {static: true}}
  fits: [a, b, x]
  then:
  - {pod: *two, pvcs: {d: {class: local}}, pvs: {v: {class: local, at: {host: b}}}, fits: [b]}
  - {pvcs: {d: {pv: v}}, fits: [b]}
- line: 159
  name: the selected node is the only one
  storageClasses: *dynamic
  pvcs: {c: {node: b}}
  pvs: {v: {}}
  fits: [b]
  refuses: [*bind, is being provisioned for node b]
- name: a selected node that is gone
  decidedOtherwise: A selected node that does not exist counts as unset. With kube-scheduler the pod stays pending.
  storageClasses: *dynamic
  nodes: {a: {}, b: {closed: true}}
  pvcs: {c: {node: b}}
  fits: [b]
  then: [{nodes: {b: null}, wakes: true, fits: [a]}]
- line: [160, 186]
  name: allowed topologies
  storageClasses: {}
  rejects: "names StorageClass std, which does not exist"
  then:
  - {storageClasses: {std: {at: {zone: z3}}}, wakes: true, refuses: [*bind, provisions only for]}
  - {storageClasses: {std: {metadata: {labels: {new: label}}}}, wakes: false}
  - {storageClasses: {std: {at: [{zone: z2}, {zone: z1, host: b}]}}, wakes: true, fits: [b, x]}
- name: the beta annotation names the class
  pvcs: {c: {metadata: {annotations: {volume.beta.kubernetes.io/storage-class: now}}}}
  rejects: StorageClass now
- line: [161, 184]
  name: an in-tree volume has its driver's topology on migrated nodes
  nodes: {a: {labels: {topology.gke.io/zone: z1}}, x: {labels: {topology.gke.io/zone: z2}}}
  pvcs: {c: {pv: v}}
  pvs: {v: {claim: c, at: {zone: z1}, source: {gcePersistentDisk: {pdName: d}}}}
  fits: []
  then:
  - {csiNodes: {a: {}, x: {migrated: kubernetes.io/gce-pd}}, wakes: true, fits: []}
  - {csiNodes: {a: {metadata: {labels: {new: label}}}}, wakes: false}
  - {csiNodes: {a: {migrated: kubernetes.io/gce-pd}}, wakes: true, fits: [a], refuses: *affinity}
  - {pvs: {v: {at: null, labels: {zone: z2}}}, fits: [x]}
  - {csiNodes: null, fits: [a, x]}
- line: [162, 164]
  name: capacity that does not help
  storageClasses: *dynamic
  csiDrivers: *tracked
  refuses: *storage
  then:
  - capacities:
      other-node: {size: 1Gi, at: {host: z}}
      other-class: {size: 1Gi, class: now}
      small: {size: 1Mi}
      fragmented: {size: 1Gi, max: 1Mi}
      empty: {size: "0"}
      negative: {size: -1Gi}
      unknown: {}
      inaccessible: {size: 1Gi, at: nowhere}
    refuses: [*storage, has 1Gi left for volume "c"]
  - {csiDrivers: {csi: {capacity: false}}, fits: [a, b, x]}
- line: 163
  name: capacity of a node and of the network
  storageClasses: *dynamic
  csiDrivers: *tracked
  capacities: {a: {size: 2Gi, at: {host: a}}, b: {size: 1Mi, at: {host: b}}}
  scores: {a: 50}
  then: [{capacities: {all: {size: 1Gi}}, fits: [a, b, x]}]
- name: claims have to fit together
  decidedOtherwise: The claims of a pod and those being provisioned are summed. kube-scheduler checks each claim alone.
  storageClasses: *dynamic
  csiDrivers: *tracked
  capacities: {z1: {size: 100Gi, at: {zone: z1}}, z2: {size: 120Gi, at: {zone: z2}}}
  pod: *two
  pvcs: {c: {size: 60Gi}, d: {size: 60Gi}}
  fits: [x]
  then:
  - {pvcs: {c: {node: x}}, fits: [x]}
  - {pvcs: {other: {node: x}}, fits: []}
  - {pvcs: {other: null}, wakes: true, fits: [x]}
- line: 187
  name: only more capacity wakes
  storageClasses: *dynamic
  csiDrivers: *tracked
  then:
  - {capacities: {all: {}}, wakes: true}
  - {capacities: {all: {size: 2Mi}}, wakes: true}
  - {capacities: {all: {size: 4Mi}}, wakes: true}
  - {capacities: {all: {size: 3Mi}}, wakes: false}
  - {capacities: {all: {max: 3Mi}}, wakes: false}
  - {capacities: {all: {max: 1Mi}}, wakes: false}
  - {capacities: {all: {max: null}}, wakes: true}
- line: 188
  name: a driver stops publishing capacity
  decidedOtherwise: It wakes the pods with claims, which it can help. kube-scheduler wakes only pods with inline CSI volumes.
  storageClasses: *dynamic
  csiDrivers: *tracked
  then:
  - {csiDrivers: {other: {capacity: true}}, wakes: false}
  - {csiDrivers: {csi: {capacity: null}}, wakes: true}
- name: a selector that is not valid
  pvcs: {c: {spec: {selector: {matchExpressions: [{key: k, operator: In}]}}}}
  rejects: "PersistentVolumeClaim default/c: spec.selector.matchExpressions[0]"
- name: a class without a mode
  decidedOtherwise: The pod is refused with the name of the class. kube-scheduler fails with an internal error.
  storageClasses: {std: {mode: ""}}
  rejects: VolumeBindingMode not set for StorageClass "std"

- line: [165, 166]
  name: the emptiest local volume scores best
  storageClasses: {std: {}, fast: {}}
  pvcs: {c: {size: 50Gi}, d: {size: 100Gi, class: fast}}
  pvs:
    a: {size: 200Gi, at: {host: a}}
    b: {size: 100Gi, at: {host: b}}
    fast-a: {size: 200Gi, at: {host: a}, class: fast}
    fast-b: {size: 100Gi, at: {host: b}, class: fast}
  scores: {a: 75, b: 50, x: 0}
  then: [{pod: *two, scores: {a: 63, b: 25, x: 0}}]
- &zonal
  line: 167
  name: zonal volumes
  pvcs: {c: {size: 50Gi}}
  pvs: {z1: {size: 200Gi, at: {zone: z1}}, z2: {size: 100Gi, at: {zone: z2}}, larger: {size: 400Gi}}
  scores: {a: 75, b: 75, x: 50}
- &capacity
  line: 170
  name: the emptiest capacity scores best
  storageClasses: *dynamic
  csiDrivers: *tracked
  pvcs: {c: {size: 10Gi}}
  capacities: {a: {size: 100Gi, at: {host: a}}, b: {size: 50Gi, at: {host: b}}, x: {size: 10Gi, at: {host: x}}}
  scores: {a: 90, b: 80, x: 0}
- <<: *capacity
  line: 171
  name: only static volumes count if there are any
  storageClasses: {std: {}, local: {static: true}}
  pod: *two
  pvcs: {c: {size: 10Gi}, d: {size: 50Gi, class: local}}
  pvs: {v: {size: 100Gi, class: local}}
  scores: {a: 50, b: 50, x: 50}
- <<: *capacity
  line: 172
  name: claims of a class are summed
  pod: *two
  pvcs: {c: {size: 50Gi}, d: {size: 50Gi}}
  capacities: {a: {size: 100Gi, at: {host: a}}, b: {size: 200Gi, at: {host: b}}}
  scores: {a: 0, b: 50}
- <<: *zonal
  line: 168
  name: the tightest volume by setting
  decidedOtherwise: There is no custom shape. DRA_SCORING chooses between the emptiest and the tightest storage.
  settings: {profile: "kube,storage=tightest"}
  scores: {a: 25, b: 25, x: 50}
- <<: *capacity
  line: 169
  name: the score can be switched off
  decidedOtherwise: The weight 0 takes the place of the gate StorageCapacityScoring.
  settings: {profile: "kube,VolumeBinding=0"}
  capacities: {a: {size: 10Gi, at: {host: a}}, b: {size: 50Gi, at: {host: b}}}
  scores: null
  chooses: a
- <<: *capacity
  line: 173
  name: the tightest capacity by setting
  settings: {profile: "kube,storage=tightest"}
  scores: {a: 10, b: 20, x: 100}

- line: 174
  shownBy:
  - scheduling/volumes/test_assumed_volumes.py::test_each_unbound_claim_gets_the_smallest_volume_left_or_is_provisioned
  - scheduling/volumes/test_assumed_volumes.py::test_a_stale_event_of_the_volume_does_not_free_it
- {line: 175, shownBy: "scheduling/volumes/test_assumed_volumes.py::test_a_decision_counts_until_it_is_forgotten"}
- name: a zone key without values is not translated on migrated nodes
  csiNodes: {a: {migrated: kubernetes.io/gce-pd}}
  pvcs: {c: {pv: v}}
  pvs:
    v:
      claim: c
      source: {gcePersistentDisk: {pdName: d}}
      spec: {nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: Exists}]}]}}}
  fits: [a, b, x]
  then: [{pvs: {v: {labels: {zone: z1}}}, fits: [b, x]}]
- name: a term of only matchFields admits migrated nodes too
  csiNodes: {a: {migrated: kubernetes.io/gce-pd}}
  pvcs: {c: {pv: v}}
  pvs:
    v:
      claim: c
      source: {gcePersistentDisk: {pdName: d}}
      spec:
        nodeAffinity:
          required:
            nodeSelectorTerms:
            - matchFields: [{key: metadata.name, operator: NotIn, values: [other]}]
            - matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [z2]}]
  fits: [a, b, x]
