# Where published devices are reached from, and what that asks of a NodeClaim.
- name: a device of one zone puts its zone into the result
  slices: [{node: {zone: a}, devices: [d]}]
  gives: {t: [p/d]}
  needs: {zone: [a]}
- name: a device of all nodes asks for nothing
  slices: [{devices: [d]}]
  gives: {t: [p/d]}
  needs: {}
- name: both devices come from one zone
  slices:
  - {pool: pa, node: {zone: a}, devices: [a1, a2]}
  - {pool: pb, node: {zone: b}, devices: [b1, b2]}
  claims: {c: [{name: r, count: 2}]}
  gives: {t: [pa/a1, pa/a2]}
  needs: {zone: [a]}
- name: a zone with too few devices is left for the next one
  slices:
  - {pool: pa, node: {zone: a}, devices: [a1]}
  - {pool: pb, node: {zone: b}, devices: [b1, b2]}
  claims: {c: [{name: r, count: 2}]}
  gives: {t: [pb/b1, pb/b2]}
  needs: {zone: [b]}
- name: a zone that the NodeClaim cannot have is out of reach
  slices: [{node: {zone: b}, devices: [d]}]
  candidates: {nc: {needs: {zone: a}}}
  says: no device matches
- name: a zone that the NodeClaim excludes is out of reach
  slices: [{node: {zone: b}, devices: [d]}]
  candidates: {nc: {needs: {zone: ['!b']}}}
  says: no device matches
- name: a label that new nodes do not get is out of reach
  slices: [{node: {rack: r1}, devices: [d]}]
  says: no device matches
- name: a label that the NodeClaim declares can be asked for
  slices: [{node: {rack: r1}, devices: [d]}]
  candidates: {nc: {needs: {rack: [r1, r2]}}}
  gives: {t: [p/d]}
  needs: {rack: [r1]}
- name: the former name of a label is the label
  slices: [{node: {failure-domain.beta.kubernetes.io/zone: a}, devices: [d]}]
  gives: {t: [p/d]}
  needs: {zone: [a]}
- name: zones that overlap are narrowed to what they have in common
  slices:
  - {pool: p1, node: {zone: [a, b]}, devices: [d1]}
  - {pool: p2, node: {zone: [b, c]}, devices: [d2]}
  claims: {c: [{name: r, count: 2}]}
  gives: {t: [p1/d1, p2/d2]}
  needs: {zone: [b]}
- name: zones that overlap in pairs only do not go together
  slices:
  - {pool: p1, node: {zone: [a, b]}, devices: [d1]}
  - {pool: p2, node: {zone: [b, c]}, devices: [d2]}
  - {pool: p3, node: {zone: [a, c]}, devices: [d3]}
  claims: {c: [{name: r, count: 3}]}
  says: needs 3 matching free devices
- name: two labels narrow side by side
  slices:
  - {pool: p1, node: {zone: a}, devices: [d1]}
  - {pool: p2, driver: b, node: {zone: a, capacity: spot}, devices: [d2]}
  claims: {c1: [r], c2: [{name: r, class: b}]}
  gives: {t: [p1/d1, p2/d2]}
  needs: {capacity: [spot], zone: [a]}
- name: a selector of several terms in a slice is closed
  slices: [{node: [{zone: a}, {zone: b}], devices: [d]}]
  says: no device matches
- name: every expression of a term has to hold
  slices: [{node: {zone: a, arch: arm64}, devices: [d]}]
  candidates: {nc: {needs: {arch: amd64}}}
  says: no device matches
- name: a device of one node is never a new NodeClaim's
  slices: [{node: n1, devices: [d]}]
  says: no device matches
- name: a device of one node is its node's
  slices: [{node: n1, devices: [d]}]
  candidates: {n1: {labels: {}}}
  steps: [{ask: n1, gives: {t: [p/d]}, needs: {}}]
- name: a device of one node is not another's
  slices: [{node: n1, devices: [d]}]
  candidates: {n2: {labels: {}}}
  steps: [{ask: n2, says: no device matches}]
- name: a node name does not keep a device of all nodes away
  slices: [{devices: [d]}]
  candidates: {n1: {labels: {}}}
  steps: [{ask: n1, gives: {t: [p/d]}}]
- name: a node without a zone does not reach a zone's device, as Kubernetes sees it
  slices: [{node: {zone: a}, devices: [d]}]
  candidates: {n1: {labels: {}}, n2: {labels: {zone: a}}}
  steps:
  - {ask: n1, says: no device matches}
  - {ask: n2, gives: {t: [p/d]}}
- name: devices say themselves which nodes reach them
  slices:
  - node: each
    devices: [{name: d1, node: n1}, {name: d2, node: {zone: b}}, {name: d3, node: all}]
  candidates: {nc: {}, n1: {labels: {zone: c}}}
  claims: {c: [{name: r, count: 2}]}
  steps:
  - {ask: nc, gives: {t: [p/d2, p/d3]}, needs: {zone: [b]}, keep: false}
  - {ask: n1, gives: {t: [p/d1, p/d3]}, keep: false}
- name: a zone is chosen for as many types as it can serve, not for the first one
  slices:
  - {pool: pa, node: {zone: a}, devices: [a1]}
  - {pool: pb, node: {zone: b}, devices: [b1, b2]}
  types: {t1: [{devices: [x]}], t2: []}
  claims: {c: [{name: r, count: 2}]}
  gives: {t1: [pb/b1, pb/b2], t2: [pb/b1, pb/b2]}
  needs: {zone: [b]}
- name: a type that the chosen zone cannot serve is pruned
  slices: [{pool: pa, node: {zone: a}, devices: [a1]}]
  types: {t1: [{devices: [x]}], t2: []}
  claims: {c: [{name: r, count: 2}]}
  gives: {t1: [pa/a1, ~t/x]}
  needs: {zone: [a]}
  pruned: {t2: needs 2 matching free devices}
- name: types that all find their devices in one zone all stay
  slices: [{pool: pa, node: {zone: a}, devices: [a1, a2]}]
  types: {t1: [], t2: [], t3: []}
  claims: {c: [{name: r, count: 2}]}
  gives: {t1: [pa/a1, pa/a2], t2: [pa/a1, pa/a2], t3: [pa/a1, pa/a2]}
- name: a type that is not to be had in the zone of the devices is pruned
  slices: [{pool: pa, node: {zone: a}, devices: [a1]}]
  types: {t1: [], t2: []}
  offerings: {t1: [{zone: b}, {zone: a}], t2: [{zone: b}]}
  gives: {t1: [pa/a1]}
  needs: {zone: [a]}
  pruned: {t2: not offered where the devices are accessible}
- name: a zone where the types are to be had comes before one with more devices
  slices:
  - {pool: pa, node: {zone: a}, devices: [a1, a2]}
  - {pool: pb, node: {zone: b}, devices: [b1]}
  types: {t1: [], t2: []}
  offerings: {t1: [{zone: b}], t2: [{zone: b}]}
  gives: {t1: [pb/b1], t2: [pb/b1]}
  needs: {zone: [b]}
- name: an offering counts with all its labels
  slices:
  - {pool: pa, node: {zone: a}, devices: [a1]}
  - {pool: pb, node: {zone: b}, devices: [b1]}
  candidates: {nc: {needs: {capacity: spot}}}
  offerings: {t: [{zone: a, capacity: on-demand}, {zone: b, capacity: spot}]}
  gives: {t: [pb/b1]}
- name: all devices of a zone pin the zone
  slices:
  - {pool: pa, node: {zone: a}, devices: [a1, a2]}
  - {pool: pb, node: {zone: b}, devices: [b1]}
  claims: {c: [{name: r, count: all}]}
  gives: {t: [pa/a1, pa/a2]}
  needs: {zone: [a]}
- name: all devices can be those of the instance, where no published one is reached
  slices: [{pool: pa, node: {zone: a}, devices: [a1]}]
  types: {t: [{devices: [x]}]}
  taken: [pa/a1]
  claims: {c: [{name: r, count: all}]}
  gives: {t: [~t/x]}
  needs: {zone: ['!a']}
- name: all devices never depend on which node of the zones it becomes
  slices:
  - {pool: p1, node: {zone: [a, b]}, devices: [d1]}
  - {pool: p2, node: {zone: [b, c]}, devices: [d2]}
  taken: [p2/d2]
  claims: {c: [{name: r, count: all}]}
  gives: {t: [p1/d1]}
  needs: {zone: [a]}
- name: the zone of what is not asked for does not matter
  slices:
  - {pool: pa, driver: b, node: {zone: a}, devices: [a1]}
  - {pool: pb, driver: b, node: {zone: b}, devices: [b1]}
  types: {t: [{devices: [x]}]}
  gives: {t: [~t/x]}
  needs: {}
- name: a published device comes before a template, even if it narrows the zone
  slices: [{pool: pb, node: {zone: b}, devices: [d]}]
  types: {t: [{devices: [x]}]}
  gives: {t: [pb/d]}
  needs: {zone: [b]}
- name: a place that serves the preferred alternative comes first
  slices:
  - {pool: pa, node: {zone: a}, devices: [{name: old, is: {kind: small}}]}
  - {pool: pb, node: {zone: b}, devices: [{name: new, is: {kind: large}}]}
  claims:
    c:
    - name: r
      first:
      - {name: large, where: ['device.attributes["a"].kind == "large"']}
      - {name: small}
  gives: {t: [pb/new]}
  names: {t: [r/large]}
  needs: {zone: [b]}
- name: of two places that serve the one with more published devices counts though another reaches more
  slices:
  - {pool: p1, node: {zone: z1}, devices: [x]}
  - {pool: p2, node: {zone: z1, arch: amd64}, devices: [y]}
  - {pool: p3, node: {zone: z2}, devices: [x]}
  - {driver: b, pool: p3, node: {zone: z2}, devices: [y]}
  types: {t: [{devices: [c]}, {driver: b, devices: [d]}]}
  claims: {c: [r1, {name: r2, class: b}]}
  gives: {t: [p3/x, p3/y]}
