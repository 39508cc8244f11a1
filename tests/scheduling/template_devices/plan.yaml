# What is taken after a commit, and what a release gives back.
- name: without claims all types stay
  types: {t1: [], t2: []}
  claims: {}
  stay: [t1, t2]
  gives: {}
- name: a NodeClaim without instance types can serve nothing
  types: {}
  says: the instance type lacks the devices that were already planned
- name: a device is enough for one request
  slices: [{devices: [d1, d2, d3]}]
  gives: {t: [p/d1]}
- name: a count is filled from different devices
  slices: [{devices: [d1, d2, d3]}]
  claims: {c: [{name: r, count: 2}]}
  gives: {t: [p/d1, p/d2]}
- name: more devices than there are
  slices: [{devices: [d1, d2, d3]}]
  claims: {c: [{name: r, count: 4}]}
  says: needs 4 matching free devices
- name: two requests share no device
  slices: [{devices: [d1, d2, d3]}]
  claims: {c: [r1, {name: r2, count: 2}]}
  gives: {t: [p/d1, p/d2, p/d3]}
- name: two requests want more than there is
  slices: [{devices: [d1, d2, d3]}]
  claims: {c: [{name: r1, count: 2}, {name: r2, count: 2}]}
  says: need 4 matching free devices together
- name: two claims share no device
  slices: [{devices: [d1, d2]}]
  claims: {c1: [r], c2: [r]}
  gives: {t: [p/d1, p/d2]}
- name: two claims want more than there is
  slices: [{devices: [d1, d2, d3]}]
  claims: {c1: [{name: r, count: 2}], c2: [{name: r, count: 2}]}
  says: need 4 matching free devices together
- name: claims of one name in two namespaces are two claims
  slices: [{devices: [d1, d2]}]
  claims: {one/c: [r], two/c: [r]}
  steps:
  - {claims: [one/c], gives: {t: [p/d1]}}
  - {claims: [two/c], gives: {t: [p/d2]}}
- name: a claim that a pod names twice gets its devices once
  slices: [{devices: [d1]}]
  steps: [{claims: [c, c], gives: {t: [p/d1]}}]
- name: what the cluster holds is taken
  slices: [{devices: [d1]}]
  taken: [p/d1]
  says: at most 0 free
- name: what the cluster does not hold is free
  slices: [{devices: [d1, d2]}]
  taken: [p/d1]
  gives: {t: [p/d2]}
- name: templates fill up what is not published
  slices: [{devices: [d1]}]
  types: {t: [{devices: [x, y]}]}
  claims: {c: [{name: r, count: 2}]}
  gives: {t: [p/d1, ~t/x]}
- name: types that have too little are pruned
  types: {t1: [{devices: [x]}], t2: [], t3: [{devices: [x]}]}
  gives: {t1: [~t/x], t3: [~t/x]}
  stay: [t1, t3]
  pruned: {t2: no device matches}
- name: no type has the devices
  types: {t1: [{devices: [x]}], t2: []}
  claims: {c: [{name: r, count: 2}]}
  says: [no instance type can satisfy the allocation, 'on 1: claim', needs 2 matching free devices]
- name: what one NodeClaim has another cannot get
  slices: [{devices: [d1, d2]}]
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: [{name: r, count: 2}], c3: [r]}
  steps:
  - {ask: one, claims: [c1], gives: {t: [p/d1]}}
  - {ask: two, claims: [c2], says: at most 1 free}
  - {ask: two, claims: [c3], gives: {t: [p/d2]}}
- name: one device may be two types' of one NodeClaim
  slices: [{devices: [d1]}]
  types: {t1: [], t2: []}
  gives: {t1: [p/d1], t2: [p/d1]}
- name: a device is not given twice to one type
  slices: [{devices: [d1]}]
  claims: {c1: [r], c2: [r]}
  steps: [{claims: [c1]}, {claims: [c2], says: at most 0 free}]
- name: a device that any type of another NodeClaim has is taken
  slices: [{devices: [d1, d2]}]
  types: {t1: [], t2: [{devices: [{name: x, is: {kind: new}}]}]}
  candidates: {one: {}, two: {types: [t1]}}
  claims: {c1: [r], c2: [r], c3: [r]}
  steps:
  - {ask: one, claims: [c1], gives: {t1: [p/d1], t2: [p/d1]}}
  - {of: one, release: [t1]}
  - {ask: two, claims: [c2], gives: {t1: [p/d2]}}
  - {ask: two, claims: [c3], says: at most 0 free}
- name: a release of the only type frees its devices
  slices: [{devices: [d1]}]
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: [r]}
  steps:
  - {ask: one, claims: [c1]}
  - {of: one, release: [t]}
  - {ask: two, claims: [c2], gives: {t: [p/d1]}}
- name: the last type that has a device frees it
  slices: [{devices: [d1]}]
  types: {t1: [], t2: []}
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: [r]}
  steps:
  - {ask: one, claims: [c1]}
  - {of: one, release: [t1]}
  - {ask: two, claims: [c2], says: at most 0 free}
  - {of: one, release: [t2]}
  - {ask: two, claims: [c2], gives: {t1: [p/d1], t2: [p/d1]}}
- name: what was never committed can be released
  slices: [{devices: [d1]}]
  steps: [{of: nobody, release: [t, u]}, {gives: {t: [p/d1]}}]
- name: what is not committed reserves nothing
  slices: [{devices: [d1]}]
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: [r]}
  steps:
  - {ask: one, claims: [c1], gives: {t: [p/d1]}, keep: false}
  - {ask: one, claims: [c2], gives: {t: [p/d1]}, keep: false}
  - {ask: two, claims: [c2], gives: {t: [p/d1]}}
- name: a second pod works from the pools that the first one left
  slices:
  - {pool: pa, node: {zone: a}, devices: [a1, a2]}
  - {pool: pb, node: {zone: b}, devices: [b1, b2, b3]}
  candidates: {nc: {}, narrowed: {needs: {zone: a}}}
  claims: {c1: [{name: r, count: 2}], c2: [r]}
  steps:
  - {claims: [c1], gives: {t: [pa/a1, pa/a2]}, needs: {zone: [a]}}
  - {claims: [c2], gives: {t: [pb/b1]}, keep: false}
  - {ask: narrowed, claims: [c2], says: at most 0 free}
- name: template devices are taken for their NodeClaim and type
  types: {t: [{devices: [x, y]}]}
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: [r], c3: [r]}
  steps:
  - {ask: one, claims: [c1], gives: {t: [~t/x]}}
  - {ask: one, claims: [c2], gives: {t: [~t/y]}}
  - {ask: one, claims: [c3], says: at most 0 free}
  - {ask: two, claims: [c3], gives: {t: [~t/x]}}
- name: template devices of one type are another type's as well
  types: {t1: [{devices: [x]}], t2: [{devices: [x, y]}]}
  claims: {c1: [r], c2: [r]}
  steps:
  - {claims: [c1], gives: {t1: [~t/x], t2: [~t/x]}}
  - {claims: [c2], gives: {t2: [~t/y]}, pruned: {t1: at most 0 free}}
- name: a type that a later pod drops holds nothing any more
  slices: [{devices: [d1]}]
  types: {t1: [], t2: [{devices: [{name: x, is: {kind: new}}]}]}
  candidates: {one: {}, two: {types: [t1]}}
  claims: {c1: [r], c2: [{name: r, where: ['"kind" in device.attributes["a"]']}], c3: [r]}
  steps:
  - {ask: one, claims: [c1], gives: {t1: [p/d1], t2: [p/d1]}}
  - {ask: one, claims: [c2], gives: {t2: [~t/x]}}
  - {of: one, release: [t2]}
  - {ask: two, claims: [c3], gives: {t1: [p/d1]}}
- name: types that leave for any other reason are released by naming those that stay
  slices: [{devices: [d1, d2]}]
  types: {t1: [], t2: []}
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: [{name: r, count: 2}]}
  steps:
  - {ask: one, claims: [c1]}
  - {of: one, retain: [t2]}
  - {ask: two, claims: [c2], says: at most 1 free}
  - {of: one, retain: []}
  - {ask: two, claims: [c2], gives: {t1: [p/d1, p/d2], t2: [p/d1, p/d2]}}
- name: a pod that needs no devices releases the types it is not asked for
  slices: [{devices: [d1]}]
  types: {t1: [], t2: []}
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: [r]}
  steps:
  - {ask: one, claims: [c1]}
  - {of: one, retain: [t2]}
  - {of: one, release: [t2]}
  - {ask: two, claims: [c2], gives: {t1: [p/d1], t2: [p/d1]}}
- name: one device name in two pools is two devices
  slices: [{pool: p1, devices: [d]}, {pool: p2, devices: [d]}]
  claims: {c: [{name: r, count: 2}]}
  gives: {t: [p1/d, p2/d]}
- name: one pool name of two drivers is two pools
  slices: [{driver: a, devices: [d]}, {driver: b, devices: [d]}]
  claims: {c: [{name: r, class: any, count: 2}]}
  gives: {t: [p/d, p/d]}
- name: a template pool and a published one of one name are two pools
  slices: [{pool: t, devices: [x]}]
  types: {t: [{devices: [x]}]}
  claims: {c1: [{name: r, count: 2}], c2: [r]}
  steps:
  - {claims: [c1], gives: {t: [t/x, ~t/x]}}
  - {claims: [c2], says: at most 0 free}
- name: selectors judge a template by its content, not by its name
  types:
    t1: [{devices: [{name: x, is: {kind: old}}]}]
    t2: [{devices: [{name: x, is: {kind: new}}]}]
  claims: {c: [{name: r, where: ['device.attributes["a"].kind == "new"']}]}
  gives: {t2: [~t/x]}
  pruned: {t1: no device matches}
- name: class and request select together
  slices: [{devices: [{name: d1, is: {kind: old}}, {name: d2, is: {kind: new}}]}, {pool: q, driver: b, devices: [{name: d3, is: {kind: new}}]}]
  claims: {c1: [{name: r, where: ['device.attributes["a"].kind == "new"']}], c2: [{name: r, count: 2, where: ['device.attributes["a"].kind == "new"']}]}
  steps:
  - {claims: [c1], gives: {t: [p/d2]}, keep: false}
  - {claims: [c2], says: needs 2 matching free devices}
- name: administrators look at taken devices and take nothing
  slices: [{devices: [d1]}]
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: [{name: r, admin: true}], c3: [{name: r, admin: true}], c4: [r]}
  steps:
  - {ask: one, claims: [c1], gives: {t: [p/d1]}}
  - {ask: two, claims: [c2], gives: {t: [p/d1]}}
  - {ask: two, claims: [c3], gives: {t: [p/d1]}}
  - {of: one, release: [t]}
  - {ask: two, claims: [c4], gives: {t: [p/d1]}}
- name: what an administrator of the cluster looks at is free
  slices: [{devices: [d1]}]
  claims: {c: [r], theirs: {has: [{device: p/d1, admin: true}]}}
  steps: [{gives: {t: [p/d1]}}]
- name: claims of a later pod go where the types have devices left
  types: {small: [{devices: [x]}], large: [{devices: [x, y, z]}]}
  claims: {c1: [r], c2: [{name: r, count: 2}]}
  steps:
  - {claims: [c1], stay: [small, large]}
  - {claims: [c2], stay: [large], gives: {large: [~t/y, ~t/z]}}
