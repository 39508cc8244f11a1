# Node b is partly used, by a replica of the pod. Node a is empty.
plugin: Profiles
anchors:
- &web {app: web}
- &pack {profile: pack}
- &service {web: {apiVersion: v1, kind: Service, metadata: {name: web, namespace: default}, spec: {selector: *web}}}
- &pulled {a: {status: {images: [{names: ["app:1"], sizeBytes: 4000000000}]}}, b: {}}
base:
  nodes: {a: {}, b: {}}
  classes: {a: {}}
  slices: [{pool: a, node: a, devices: [d0, d1]}, {pool: b, node: b, devices: [d0, d1]}]
  claims: {held: {has: [b/d0]}}
  pods: {replica: {runs: b, cpu: 4, labels: *web}}
cases:
- name: in pack, the pod's own preferences go before the packing of devices
  settings: *pack
  pod: {labels: *web, wants: [r]}
  chooses: b
  then:
  - {pod: {spread: [{by: host, of: *web, soft: true}]}, chooses: a}
  - {pod: {spread: null, anti: [{by: host, of: *web, weight: 1}]}, chooses: a}
  - {pod: {anti: null, prefers: [{host: a}]}, chooses: a}
- name: in pack, default spread goes after the packing of devices and before that of cpu
  settings: *pack
  objects: *service
  pod: {labels: *web, wants: [r]}
  chooses: b
  then: [{pod: {wants: null}, chooses: a}]
- name: in pack, a replica spreads over nodes in use, and leaves an unused one whole
  settings: *pack
  objects: *service
  slices: [{pool: a, node: a, devices: [d0, d1, d2]}, {pool: b, node: b, devices: [d0, d1]}]
  pod: {labels: {app: web, dra-scheduler.dev/serves: "true"}, wants: [r]}
  chooses: b
  then:
  - {claims: {other: {has: [a/d0]}}, chooses: a}
  - {pod: {labels: {app: web, dra-scheduler.dev/serves: "false"}}, chooses: b}
- name: in pack, images go after the packing of devices and before that of cpu
  settings: *pack
  nodes: *pulled
  pod: {container: {image: "app:1"}, wants: [r]}
  chooses: b
  then: [{pod: {wants: null}, chooses: a}]
- name: weight 0 takes tiers out of pack
  settings: {profile: "pack,ImageLocality=0,PodTopologySpread=0,FreeDevices=0"}
  nodes: *pulled
  objects: *service
  pod: {container: {image: "app:1"}, labels: *web}
  chooses: b
- name: weights replace those of kube-scheduler
  settings: {profile: "kube,TaintToleration=0,NodeResourcesFit=2,InterPodAffinity=7,NodeAffinity=5"}
  pod: {cpu: 0, memory: 0, prefers: [{host: a}], affinity: [{by: host, of: *web, weight: 1}]}
  totals: {a: 700, b: 848}
- name: all scores at once
  nodes: *pulled
  storageClasses: {std: {}}
  pvcs: {data: {}}
  pvs: {disk: {size: 2Gi, at: {zone: ["!z9"]}}}
  pod:
    cpu: 0
    memory: 0
    container: {image: "app:1"}
    volumes: [data]
    prefers: [{host: a}]
    spread: [{by: host, of: *web, soft: true}]
    affinity: [{by: host, of: *web, weight: 1}]
  totals: {a: 950, b: 624}
