plugin: NodeVolumeLimits
anchors:
- &full node(s) exceed max volume count
- &inline {name: inline, awsElasticBlockStore: {volumeID: vol-1}}
- &ebs {a: {limits: {ebs.csi.aws.com: 2}}}
base:
  nodes: {a: {}}
  storageClasses: {std: {}}
  csiNodes: {a: {limits: {csi: 2}}}
  pvs: {c: {claim: c}, d: {claim: d}, e: {claim: e}}
  pvcs: {c: {pv: c}, d: {pv: d}, e: {pv: e}}
  pods: {p: {runs: a, volumes: [d, e]}}
  pod: {volumes: [c]}
cases:
- line: [200, 212]
  name: attachments count, but not twice
  pods: {}
  attachments: {d: {node: a}, e: {node: a}}
  refuses: [*full, driver csi attaches at most 2]
  then:
  - {attachments: {e: null}, wakes: true, fits: [a]}
  - {pods: {p: {runs: a, volumes: [d]}}, fits: [a]}
- line: [201, 202, 208]
  name: the limit of the CSINode
  refuses: *full
  then:
  - {csiNodes: {a: {limits: {csi: 3}}}, wakes: true, fits: [a]}
  - {csiNodes: {a: {spec: {drivers: [{name: csi, nodeID: a}]}}}, fits: [a]}
  - {csiNodes: null, fits: [a]}
- {name: a volume that the node has already, csiNodes: {a: {limits: {csi: 1}}}, pod: {volumes: [d]}, fits: [a]}
- line: [203, 204]
  name: claims without a volume count by their class
  pvs: {}
  pvcs: {c: {}, d: {}, e: {}}
  refuses: *full
  then:
  - {pvcs: {e: {pv: gone}}, refuses: *full}
  - {pvcs: {e: {class: late}}, wakes: true, fits: [a]}
  - {storageClasses: {late: {}}, refuses: *full}
  - {csiNodes: {a: {limits: {csi: 4}}}, fits: [a]}
- line: 205
  name: each driver has its own limit
  csiNodes: {a: {limits: {csi: 2, other: 2}}}
  refuses: *full
  then: [{pvs: {c: {driver: other}}, fits: [a]}]
- line: 206
  name: in-tree volumes count for their CSI driver
  csiNodes: *ebs
  storageClasses: {std: {driver: kubernetes.io/aws-ebs}}
  pvs: {d: {claim: d, source: {awsElasticBlockStore: {volumeID: vol-2}}}}
  pvcs: {d: {pv: d}, e: {}}
  pod: {volumes: [*inline]}
  refuses: *full
  then: [{pvs: {d: {source: {awsElasticBlockStore: null, nfs: {server: s, path: /}}}}, fits: [a]}]
- line: 207
  name: one handle counts once however it is named
  csiNodes: *ebs
  pvs: {d: {claim: d, source: {awsElasticBlockStore: {volumeID: "aws://z1/vol-2"}}}, e: {claim: e, driver: ebs.csi.aws.com}}
  pod: {volumes: [*inline]}
  refuses: *full
  then: [{pod: {volumes: [{name: inline, awsElasticBlockStore: {volumeID: vol-2}}]}, fits: [a]}]
- line: 209
  name: ephemeral volumes
  pods: {p: {runs: a, volumes: [d, {scratch: tmp}]}}
  pod: {volumes: [{scratch: tmp}]}
  rejects: incoming-tmp
  then:
  - {pvcs: {incoming-tmp: {}}, rejects: pod is not owner}
  - {pvcs: {incoming-tmp: {of: incoming}}, fits: [a]}
  - {pvcs: {p-tmp: {of: p}}, refuses: *full}
  - {csiNodes: {a: {limits: {csi: 5}}}, fits: [a]}
- line: 210
  name: volumes that are not attached
  pod: {volumes: [{name: v, configMap: {name: m}}, {name: w, secret: {secretName: s}}]}
  skips: true
  then: [{pod: {volumes: [c]}, skips: false}, {pod: {volumes: [*inline]}, skips: false}]
- line: 211
  name: a driver that has to be installed
  csiNodes: {}
  csiDrivers: {csi: {required: false}, other: {required: true}}
  fits: [a]
  then:
  - {csiDrivers: {csi: {required: true}}, refuses: csi CSI driver is not installed on the node}
  - {csiNodes: {a: {limits: {other: 9}}}, fits: []}
  - {csiNodes: {a: {limits: {csi: 9}}}, wakes: true, fits: [a]}
- line: 212
  name: the end of a pod with volumes wakes
  decidedOtherwise: The end of any placed pod wakes. Attachments count as room, so that preemption can free them.
  pods: {p: {runs: a, volumes: [d, e]}, plain: {runs: a}, pending: {scheduler: other, volumes: [d]}}
  then:
  - {pods: {pending: null}, wakes: false}
  - {pods: {plain: null}, wakes: true}
  - {pods: {p: null}, wakes: true, fits: [a]}
