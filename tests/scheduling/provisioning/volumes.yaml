- name: a bound volume pins the zone, by node affinity, by label or by the label of its driver
  types: &types {small: {zones: [z1, z2, z3]}}
  pvs:
    a: {claim: a, at: {zone: z1}}
    b: {claim: b, labels: {failure-domain.beta.kubernetes.io/zone: z2}}
    c: {claim: c, at: {topology.ebs.csi.aws.com/zone: z3}}
  pvcs: &bound {a: {pv: a}, b: {pv: b}, c: {pv: c}}
  pods: &three {p: {volumes: [a]}, q: {volumes: [b]}, r: {volumes: [c]}}
  makes: [{pods: [p], needs: {zone: [z1]}}, {pods: [q], needs: {zone: [z2]}}, {pods: [r], needs: {zone: [z3]}}]
  then:
    - {launched: {p: {type: small, zone: z1, node: n1, ready: true}}, binds: {p: n1}, joins: {with q: [q], with r: [r]}}

- name: volumes with several zones meet in the common one
  types: *types
  storageClasses: {std: {at: [{zone: z3}, {zone: z2}]}}
  pvs: {a: {claim: a, at: [{zone: z1}, {zone: z2}]}}
  pvcs: {a: {pv: a}, b: {}}
  pods: {p: {volumes: [a, b]}}
  makes: [{pods: [p], needs: {zone: [z2]}}]

- name: the next zone of a volume is tried if the first has no devices
  types: {small: {zones: [z1]}, gpu: {zones: [z2], devices: {a: 1}}}
  storageClasses: {std: {at: [{zone: z1}, {zone: z2}]}}
  pvcs: {a: {}}
  pods: {p: {volumes: [a], wants: [r]}}
  makes: [{pods: [p], types: [gpu], needs: {zone: [z2]}}]

- name: no node is made for volumes in different zones, or for a local one
  types: *types
  pvs: {a: {claim: a, at: {zone: z1}}, b: {claim: b, at: {zone: z2}}, c: {claim: c, at: {host: gone}}}
  pvcs: *bound
  pods: {p: {volumes: [a, b]}, q: {volumes: [c]}}
  refuses:
    p:
      - 'no one node can have all volumes: volume "a" (PVC a, PV a) needs '
      - 'zone In z1, volume "b" (PVC b, PV b) needs '
      - zone In z2
    q: ["didn't match PersistentVolume's node affinity", hostname In gone]

- name: a static volume is planned for one pod only, in later plans too
  types: *types
  storageClasses: {std: {static: true}}
  pvs: {v: {at: {zone: z2}}, w: {at: {zone: z3}}}
  pvcs: &unbound {a: {}, b: {}, c: {}}
  pods: *three
  makes: [{pods: [p], needs: {zone: [z2]}}, {pods: [q], needs: {zone: [z3]}}]
  refuses: &no-volume {r: [didn't find available persistent volumes to bind]}
  then:
    - {joins: {with p: [p], with q: [q]}, refuses: *no-volume}
    - {pvs: {more: {at: {zone: z3}}}, joins: {with p: [p], with q: [q, r]}}

- name: planned pods use up the capacity of a zone, and that of other nodes does not count
  types: *types
  storageClasses: &dynamic {std: {}}
  csiDrivers: {csi: {capacity: true}}
  capacities: {z2: {size: 1Gi, at: {zone: z2}}, z3: {size: 1Gi, at: {zone: z3}}, local: {size: 9Gi, at: {host: other}}}
  pvcs: *unbound
  pods: *three
  makes: [{pods: [p], needs: {zone: [z2]}}, {pods: [q], needs: {zone: [z3]}}]
  refuses: {r: [did not have enough free storage]}

- name: the attach limit opens another node
  types: &limited {small: {spec: {volumeAttachLimits: {csi: 2}}}}
  storageClasses: *dynamic
  pvcs: *unbound
  pods: *three
  makes: [{pods: [p, q]}, {pods: [r]}]
  then:
    - {pvcs: {d: {}}, pods: {s: {volumes: [d]}}, joins: {with p: [p, q], with r: [r, s]}}

- name: a shared claim is attached once, and other drivers are not limited
  types: *limited
  storageClasses: {std: {}, nfs: {driver: nfs}}
  pvcs: {shared: {}, a: {class: nfs}, b: {class: nfs}, c: {class: nfs}}
  pods: {p: {volumes: [shared, a]}, q: {volumes: [shared, b]}, r: {volumes: [shared, c]}}
  makes: [{pods: [p, q, r]}]

- name: types that attach too few volumes are dropped
  types: {small: {spec: {volumeAttachLimits: {csi: 1}}}, large: {price: 2, spec: {volumeAttachLimits: {csi: 2}}}}
  storageClasses: *dynamic
  pvcs: {a: {}, b: {}, c: {}, d: {}, e: {}}
  pods: {p: {volumes: [a, b]}, q: {volumes: [c, d, e]}}
  makes: [{pods: [p], types: [large]}]
  refuses: {q: [exceed max volume count, at most 2]}

- name: the CSINode of a node being set up overrides its type
  types: *limited
  storageClasses: *dynamic
  pvcs: *unbound
  pods: {p: {volumes: [a]}}
  makes: [{pods: [p]}]
  then:
    - launched: {p: {type: small, zone: z1, node: n1}}
      csiNodes: {n1: {limits: {csi: 1}}}
      pods: {q: {volumes: [b]}}
      joins: {with p: [p]}
      makes: [{pods: [q]}]

- name: a pod waits for the attachment of a terminating one
  types: *limited
  nodes: {n1: {}}
  csiNodes: {n1: {limits: {csi: 1}}}
  storageClasses: *dynamic
  pvcs: *unbound
  pods: {old: {runs: n1, deleting: true, volumes: [c]}, p: {volumes: [a]}, q: {volumes: [b]}}
  joins: {n1: [p]}
  makes: [{pods: [q]}]

- name: pods of one unbound claim get one node, without holding up their equals
  types: *types
  storageClasses: *dynamic
  pvcs: *unbound
  pods:
    p: &of-a {cpu: 5, volumes: [{name: data, persistentVolumeClaim: {claimName: a}}]}
    q: *of-a
    r: {cpu: 5, volumes: [{name: data, persistentVolumeClaim: {claimName: b}}]}
  makes: [{pods: [p]}, {pods: [r]}]
  refuses: {q: [is being provisioned for node]}

- name: a ReadWriteOncePod claim is planned for one pod
  types: *types
  storageClasses: *dynamic
  pvcs: {a: {modes: [ReadWriteOncePod]}}
  pods: {p: {volumes: [a]}, q: {volumes: [a]}}
  makes: [{pods: [p]}]
  refuses: {q: [pod default/p uses a]}

- name: pods with one inline disk get a node each
  types: *types
  pods: {p: &disk {volumes: [{name: v, gcePersistentDisk: {pdName: d}}]}, q: *disk}
  makes: [{pods: [p]}, {pods: [q]}]

- name: an ephemeral volume follows the class of its claim
  types: *types
  storageClasses: {std: {at: {zone: z3}}}
  pvcs: {p-tmp: {of: p}}
  pods: {p: {volumes: [{scratch: tmp}]}}
  makes: [{pods: [p], needs: {zone: [z3]}}]

- name: no node is made for claims that it would not help
  types: *types
  storageClasses: {std: {}, now: {mode: Immediate}, racked: {at: {rack: r1}}}
  pvcs:
    a: {class: now}
    b: {class: racked}
    c: {pv: gone, status: {phase: Lost}}
    d: {metadata: {deletionTimestamp: "2030-01-01T00:00:00Z"}}
  pods: {<<: *three, s: {volumes: [d]}}
  refuses: {p: [unbound immediate], q: [provisions only for rack In r1], r: [non-existent], s: [is being deleted]}

- name: a refusal names the pod's own claim and volume
  types: *types
  pvs: {a: {claim: a, at: {zone: z9}}, b: {claim: b, at: {zone: z9}}}
  pvcs: *bound
  pods: {p: *of-a, q: {cpu: 5, volumes: [{name: data, persistentVolumeClaim: {claimName: b}}]}}
  refuses: {p: ["(PVC a, PV a)"], q: ["(PVC b, PV b)"]}

- name: a volume is not blamed for a zone that no type offers
  types: *types
  storageClasses: {std: {at: {zone: z9}}}
  pvcs: *unbound
  pods: {p: {volumes: [a], needs: {zone: [z9]}}}
  refuses: {p: [none of its instance types is available]}

- name: a pod that moves to a replacement takes capacity there for its new ephemeral volume
  types: *types
  storageClasses: *dynamic
  csiDrivers: {csi: {capacity: true}}
  capacities: {z2: {size: 1Gi, at: {zone: z2}}}
  nodes: {n1: {labels: {zone: z1}}}
  nodeclaims:
    old: {node: n1, deleting: true}
    new: {needs: {zone: [z2]}, pods: [p], metadata: {annotations: {dra-scheduler.dev/replaces: old}}}
  pvs: {v: {claim: p-tmp, at: {zone: z1}, spec: {claimRef: {uid: uid-p-tmp}}}}
  pvcs: {p-tmp: {pv: v, of: p}, a: {}}
  pods: {p: {runs: n1, volumes: [{scratch: tmp}]}, q: {volumes: [a]}}
  refuses: {q: [did not have enough free storage]}
