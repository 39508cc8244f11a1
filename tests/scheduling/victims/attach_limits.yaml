# Only attachments are short. Each pod has the volume of its name.
- name: a gang evicts only as many pods with volumes as it lacks attachments
  <<: &world
    nodes: {a: {labels: {rack: r1}}, b: {labels: {rack: r2}}}
    csiNodes: {a: {limits: {csi: 2}}, b: {limits: {csi: 2}}}
    topologies: {default: {levels: [rack]}}
    storageClasses: {std: {}}
    pvcs: {h: {pv: h}, i: {pv: i}, k: {pv: k}, l: {pv: l}, m: {pv: m}}
    pvs: {h: {claim: h}, i: {claim: i}, k: {claim: k}, l: {claim: l}, m: {claim: m}}
    groups: {g: {min: 2}}
    pods: &pods
      bare: {runs: a, priority: -1}
      k: {runs: a, volumes: [k]}
      l: {runs: a, volumes: [l], priority: 9}
      m: {runs: b, volumes: [m], priority: 5}
      h: {group: g, volumes: [h], priority: 9}
      i: {group: g, volumes: [i], priority: 9}
  victims: [k]
  placed: [h, i]
- name: a gang frees attachments in the rack that can have enough
  <<: *world
  groups: {g: {min: 2, required: rack}}
  victims: [m]
  placed: {h: b, i: b}
- name: a gang evicts nobody if no rack can attach its volumes
  <<: *world
  groups: {g: {min: 2, required: rack}}
  pods: {<<: *pods, m: {runs: b, volumes: [m], priority: 9}}
  says: the nodes can attach the volumes of 1 of 2 pods
- name: a victim whose volume another pod keeps frees no attachment
  <<: *world
  pods: {<<: *pods, sharer: {runs: a, volumes: [k], priority: 9}}
  victims: [m]
  placed: {h: b, i: b}
- name: a victim's VolumeAttachment goes with it
  <<: *world
  attachments: {k: {node: a}, l: {node: a}, m: {node: b}}
  victims: [k]
  placed: [h, i]
