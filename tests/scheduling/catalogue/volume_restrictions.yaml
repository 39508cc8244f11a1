plugin: VolumeRestrictions
anchors:
- &gce [{name: v, gcePersistentDisk: {pdName: d}}]
- &gce-ro [{name: v, gcePersistentDisk: {pdName: d, readOnly: true}}]
- &ebs-ro [{name: v, awsElasticBlockStore: {volumeID: vol-1, readOnly: true}}]
- &iscsi [{name: v, iscsi: {iqn: q}}]
- &iscsi-ro [{name: v, iscsi: {iqn: q, readOnly: true}}]
- &rbd-ro [{name: v, rbd: {monitors: [m1, m2], image: i, readOnly: true}}]
- &once {modes: [ReadWriteOncePod]}
base:
  nodes: {a: {}, b: {}, c: {}}
  storageClasses: {std: {}}
cases:
- line: 196
  name: a GCE disk is shared only by readers
  pods: {p: {runs: a, volumes: *gce}, q: {runs: b, volumes: *gce-ro}, r: {runs: c, volumes: [{name: v, gcePersistentDisk: {pdName: e}}]}}
  pod: {volumes: *gce}
  fits: [c]
  refuses: "node(s) had no available disk: another pod uses GCE disk d"
  then: [{pod: {volumes: *gce-ro}, fits: [b, c]}]
- line: 197
  name: an EBS volume is never shared
  pods: {p: {runs: a, volumes: *ebs-ro}, q: {runs: b, volumes: [{name: v, awsElasticBlockStore: {volumeID: vol-2}}]}}
  pod: {volumes: *ebs-ro}
  fits: [b, c]
- {line: 197, name: iSCSI, pods: {p: {runs: a, volumes: *iscsi}, q: {runs: b, volumes: *iscsi-ro}}, pod: {volumes: *iscsi-ro}, fits: [b, c]}
- line: 197
  name: RBD with a common monitor
  pods:
    p: {runs: a, volumes: [{name: v, rbd: {monitors: [m2, m3], image: i}}]}
    q: {runs: b, volumes: *rbd-ro}
    r: {runs: c, volumes: [{name: v, rbd: {monitors: [m3], image: i}}, {name: w, rbd: {monitors: [m1], image: i, pool: other}}]}
  pod: {volumes: *rbd-ro}
  fits: [b, c]
- name: the end of a pod in another namespace frees its disk
  nodes: {a: {}}
  pods: {p: {runs: a, namespace: other, volumes: *gce}}
  pod: {volumes: *gce}
  then: [{pods: {p: null}, wakes: true, fits: [a]}]
- line: 198
  name: ReadWriteOncePod
  pod: {volumes: [many, one, two]}
  rejects: not found
  then:
  - {pvcs: {many: {modes: [ReadWriteMany]}, one: *once, two: *once}, pods: {p: {runs: a, volumes: [many]}}, skips: true}
  - {pods: {q: {runs: a, volumes: [two]}}, rejects: "already in-use by another pod: pod default/q uses two"}
  - {pods: {r: {runs: b, volumes: [one], deleting: true}}, rejects: pod default/r uses one}
  - {pods: {q: {phase: Succeeded}, r: null}, wakes: true, fits: [a, b, c]}
- name: a claim of the same name in another namespace
  pvcs: {one: *once, other/one: *once}
  pods: {p: {runs: a, namespace: other, volumes: [one]}}
  pod: {volumes: [one]}
  fits: [a, b, c]
- {line: 199, shownBy: "scheduling/volumes/test_assumed_volumes.py::test_an_eviction_frees_volumes_until_it_is_taken_back"}
- name: a pod whose node was deleted keeps its ReadWriteOncePod claim
  decidedOtherwise: The machine may still be writing. The claim is free when the pod has been removed.
  pvcs: {one: *once}
  pods: {p: {runs: gone, volumes: [one]}}
  pod: {volumes: [one]}
  rejects: pod default/p uses one
