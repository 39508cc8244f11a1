plugin: VolumeZone
base:
  nodes:
    bare: {}
    beta1: {labels: {failure-domain.beta.kubernetes.io/zone: z1, failure-domain.beta.kubernetes.io/region: r1}}
    beta2: {labels: {failure-domain.beta.kubernetes.io/zone: z2, failure-domain.beta.kubernetes.io/region: r2}}
    ga1: {labels: {zone: z1, topology.kubernetes.io/region: r1}}
    ga2: {labels: {zone: z2, topology.kubernetes.io/region: r2}}
    zone1: {labels: {zone: z1}}
  pvcs: {c: {pv: v}}
  pod: {volumes: [c]}
cases:
- {line: 189, name: no volume, pod: {}, skips: true}
- line: [189, 190, 193]
  name: a beta zone is met by either label
  pvs: {v: {labels: {failure-domain.beta.kubernetes.io/zone: z1}}}
  fits: [bare, beta1, ga1, zone1]
  refuses: node(s) had no available volume zone
- {line: 190, name: a beta region, pvs: {v: {labels: {failure-domain.beta.kubernetes.io/region: r1}}}, fits: [bare, beta1, ga1]}
- {line: [191, 193], name: a zone is not met by the beta label, pvs: {v: {labels: {zone: z1}}}, fits: [bare, ga1, zone1]}
- {line: 191, name: a region, pvs: {v: {labels: {topology.kubernetes.io/region: r2}}}, fits: [bare, ga2]}
- {line: 192, name: zone and region, pvs: {v: {labels: {zone: z1, topology.kubernetes.io/region: r1}}}, fits: [bare, ga1]}
- {line: 194, name: several zones, pvs: {v: {labels: {zone: z3__z2}}}, fits: [bare, ga2], refuses: z3 or z2}
- {name: a label that cannot be parsed is ignored, pvs: {v: {labels: {zone: z1____z2}}}, skips: true}
- name: a new label of the volume wakes
  nodes: {a: {labels: {zone: z1}}}
  pvs: {v: {labels: {zone: z2}}}
  then: [{pvs: {v: {labels: {zone: z1}}}, wakes: true, fits: [a]}]
# VolumeBinding comes first, in kube-scheduler too, so its words are those that users see.
- line: 195
  name: unbound claims
  pvcs: {c: {class: ""}}
  rejects: has no StorageClass and no volume
  then:
  - {pvcs: {c: {class: std}}, rejects: does not exist}
  - {storageClasses: {std: {mode: Immediate}}, rejects: unbound immediate}
  - {storageClasses: {std: {mode: WaitForFirstConsumer}}, skips: true}
