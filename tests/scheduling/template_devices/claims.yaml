# Claims that have devices already, in the cluster or in the plan.
- name: an allocation for every node asks for nothing
  claims: {c: {has: [p/d], users: [u]}}
  types: {t1: [], t2: []}
  stay: [t1, t2]
  needs: {}
- name: the zone of an allocation is part of the result
  claims: {c: {has: [p/d], at: {zone: a}, users: [u]}}
  needs: {zone: [a]}
- name: an allocation in a zone that the NodeClaim cannot have
  candidates: {nc: {needs: {zone: b}}}
  claims: {c: {has: [p/d], at: {zone: a}, users: [u]}}
  says: in-cluster allocation topology is incompatible with NodeClaim requirements
- name: an allocation narrows the search for the next claim, and its zone is in the result
  slices:
  - {pool: pa, node: {zone: a}, devices: [a1]}
  - {pool: pb, node: {zone: b}, devices: [b1]}
  claims: {c1: {has: [q/d], at: {zone: b}, users: [u]}, c2: [r]}
  gives: {t: [pb/b1]}
  needs: {zone: [b]}
- name: the zone of an allocation stays in the result when templates serve the new claim
  types: {t: [{devices: [x]}]}
  claims: {c1: {has: [q/d], at: {zone: a}, users: [u]}, c2: [r]}
  gives: {t: [~t/x]}
  needs: {zone: [a]}
- name: two allocations in two zones are told apart before anything is searched
  claims: {c1: {has: [p/d1], at: {zone: a}, users: [u]}, c2: {has: [p/d2], at: {zone: b}, users: [u]}, c3: [r]}
  says: ['claim "c2"', in-cluster allocation topology is incompatible]
- name: two allocations in one zone
  claims: {c1: {has: [p/d1], at: {zone: a}, users: [u]}, c2: {has: [p/d2], at: {zone: [a, b]}, users: [u]}}
  needs: {zone: [a]}
- name: an allocation of the cluster and one of the plan in two zones
  slices: [{node: {zone: a}, devices: [d]}]
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: {has: [q/d], at: {zone: b}, users: [u]}}
  steps:
  - {ask: one, claims: [c1]}
  - {ask: two, claims: [c2, c1], says: ['claim "c1"', in-memory allocation topology is incompatible with NodeClaim requirements]}
- name: an allocated claim needs no class
  claims: {c: {requests: [{name: r, class: gone}], has: [p/d], users: [u]}}
  needs: {}
- name: an allocation of one node fits that node and no new one
  candidates: {nc: {}, n1: {labels: {}}, n2: {labels: {}}}
  claims:
    c:
      has: [p/d]
      users: [u]
      at: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}
  steps:
  - {ask: nc, says: in-cluster allocation topology is incompatible}
  - {ask: n2, says: in-cluster allocation topology is incompatible}
  - {ask: n1, stay: [t]}
- name: several terms of an allocation are alternatives
  claims: {c: {has: [p/d], at: [{zone: a}, {zone: b}], users: [u]}}
  needs: {zone: [a, b]}
- name: of several terms those count that the NodeClaim can have
  candidates: {nc: {needs: {zone: b}}}
  claims: {c: {has: [p/d], at: [{zone: a}, {zone: b, arch: arm64}], users: [u]}}
  needs: {arch: [arm64], zone: [b]}
- name: a claim that only pods use that go is planned anew, and its device is free
  slices: [{devices: [d]}]
  deleting: [u1, u2]
  claims: {c: {has: [p/d], at: {zone: z}, users: [u1, u2]}}
  gives: {t: [p/d]}
  needs: {}
- name: a claim that a pod uses that stays is left where it is
  deleting: [u1]
  claims: {c: {has: [p/d], at: {zone: z}, users: [u1, u2]}}
  gives: {}
  needs: {zone: [z]}
- name: a claim that something else than a pod uses is left where it is
  deleting: [u1]
  claims: {c: {has: [p/d], at: {zone: z}, users: [{apiGroup: batch, resource: jobs, name: u1, uid: u1}]}}
  gives: {}
  needs: {zone: [z]}
- name: a claim that nobody uses keeps its device
  slices: [{devices: [d]}]
  deleting: [u1]
  claims: {c: [r], theirs: {has: [p/d]}}
  steps: [{says: at most 0 free}]
- name: a device is free only if all its claims are planned anew
  slices: [{devices: [d, e]}]
  deleting: [u1]
  claims: {c: {has: [p/d], users: [u1]}, theirs: {has: [p/d]}}
  steps: [{gives: {t: [p/e]}}]
- name: only the share of the claim that is planned anew is free
  slices: [{devices: [{name: d, shared: true, has: {memory: 16}}]}]
  deleting: [u1]
  claims:
    old: {has: [{device: p/d, takes: {a/memory: 8}}], users: [u1]}
    theirs: {has: [{device: p/d, takes: {a/memory: 4}}], users: [u2]}
    c1: [{name: r, takes: {memory: 13}}]
    c2: [{name: r, takes: {memory: 12}}]
  steps:
  - {claims: [c1], says: at most 0 free}
  - {claims: [c2], gives: {t: [p/d]}}
- name: a claim of two pods that go is planned once
  slices: [{devices: [d, e]}]
  deleting: [u1, u2]
  candidates: {one: {}, two: {}}
  claims: {c: {has: [p/d], users: [u1, u2]}}
  steps:
  - {ask: one, gives: {t: [p/d]}}
  - {ask: two, gives: {}, stay: [t]}
- name: a claim of the plan is not searched for again
  slices: [{devices: [d]}]
  steps: [{gives: {t: [p/d]}}, {gives: {}, stay: [t]}]
- name: a claim of the plan with published devices serves other NodeClaims
  slices: [{devices: [d]}]
  candidates: {one: {}, two: {}}
  steps: [{ask: one, gives: {t: [p/d]}}, {ask: two, gives: {}, needs: {}}]
- name: a claim of the plan with template devices stays with its NodeClaim
  types: {t: [{devices: [x]}]}
  candidates: {one: {}, two: {}}
  steps:
  - {ask: one, gives: {t: [~t/x]}}
  - {ask: two, says: claim is bound to a different in-flight NodeClaim}
  - {ask: one, gives: {}, stay: [t]}
- name: each claim of a pod is bound for itself
  slices: [{devices: [d]}]
  types: {t: [{driver: b, devices: [x]}]}
  candidates: {one: {}, two: {}}
  claims: {c1: [r], c2: [{name: r, class: b}]}
  steps:
  - {ask: one, claims: [c1, c2], gives: {t: [p/d, ~t/x]}}
  - {ask: two, claims: [c1], stay: [t]}
  - {ask: two, claims: [c2], says: bound to a different}
- name: a claim of the plan with a node's own device stays with the node
  slices: [{node: n1, devices: [d]}]
  candidates: {n1: {labels: {zone: a}}, nc: {}}
  steps:
  - {ask: n1, gives: {t: [p/d]}}
  - {ask: nc, says: bound to a different}
  - {ask: n1, gives: {}, stay: [t]}
- name: the zone of a claim of the plan is asked of the next NodeClaim
  slices:
  - {pool: pa, node: {zone: a}, devices: [a1, a2]}
  - {pool: pb, node: {zone: b}, devices: [b1, b2, b3]}
  candidates: {one: {needs: {zone: b}}, two: {}}
  claims: {c1: [r], c2: [r]}
  steps:
  - {ask: one, claims: [c1], gives: {t: [pb/b1]}}
  - {ask: two, claims: [c1, c2], gives: {t: [pb/b2]}, needs: {zone: [b]}}
- name: a NodeClaim that cannot have the zone of a claim of the plan
  slices: [{node: {zone: a}, devices: [d]}]
  candidates: {one: {}, two: {needs: {zone: ['!a']}}}
  steps: [{ask: one}, {ask: two, says: in-memory allocation topology is incompatible}]
- name: two claims of the plan in two zones
  slices: [{pool: pa, node: {zone: a}, devices: [a1]}, {pool: pb, node: {zone: b}, devices: [b1]}]
  candidates: {one: {needs: {zone: a}}, two: {needs: {zone: b}}, three: {}}
  claims: {c1: [r], c2: [r]}
  steps:
  - {ask: one, claims: [c1]}
  - {ask: two, claims: [c2]}
  - {ask: three, claims: [c1, c2], says: ['claim "c2"', in-memory allocation topology is incompatible]}
- name: a node reaches a claim of the plan by its own labels
  slices: [{node: {zone: a}, devices: [d]}]
  candidates: {one: {}, n1: {labels: {zone: b}}, n2: {labels: {}}, n3: {labels: {zone: a}}}
  steps:
  - {ask: one}
  - {ask: n1, says: in-memory allocation topology is incompatible}
  - {ask: n2, says: in-memory allocation topology is incompatible}
  - {ask: n3, stay: [t]}
- name: a type without devices for a claim of the plan cannot serve its next pod
  types: {t1: [{devices: [x]}], t2: []}
  candidates: {nc: {}}
  steps:
  - {gives: {t1: [~t/x]}}
  - {gives: {}, stay: [t1], pruned: {t2: were already planned}}
- name: what a claim of the plan asks for follows the types that are left
  slices:
  - {pool: p1, node: {zone: [a, b]}, devices: [{name: d, is: {kind: x}}]}
  - {pool: p2, node: {zone: [b, c]}, devices: [{name: e, is: {kind: y}}]}
  types:
    t1: []
    t2: [{driver: b, devices: [z]}]
  candidates: {one: {}, two: {}}
  claims:
    c: {requests: [r1, {name: r2, first: [{name: b, class: b}, {name: a}]}]}
  steps:
  - ask: one
    gives: {t1: [p1/d, p2/e], t2: [p1/d, ~t/z]}
    needs: {zone: [b]}
  - {of: one, release: [t2]}
  - {ask: two, gives: {}, needs: {zone: [b]}}
  - {of: one, release: [t1]}
  - {ask: two, gives: {t1: [p1/d, p2/e], t2: [p1/d, ~t/z]}}
- name: a claim of the plan with devices of nodes told by name stays with its node
  slices:
  - node: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}
    devices: [d]
  candidates: {n1: {labels: {}}, n2: {labels: {}}, nc: {}}
  claims: {c: [r], c2: [r]}
  steps:
  - {ask: nc, claims: [c], says: no device matches}
  - {ask: n2, claims: [c], says: no device matches}
  - {ask: n1, claims: [c], gives: {t: [p/d]}}
  - {ask: nc, claims: [c], says: bound to a different}
  - {ask: n2, claims: [c], says: bound to a different}
- name: what a claim of the plan asks for is what the types that are left have in common
  slices:
  - {pool: p1, node: {zone: [a, b, c]}, devices: [{name: d1, is: {k: 1}}]}
  - {pool: p2, node: {zone: [c, d]}, devices: [{name: d2, is: {k: 2}}]}
  - {pool: p3, node: {zone: [b, c]}, devices: [{name: d3, is: {k: 3}}]}
  types:
    t1: [{driver: b, devices: [{name: x, is: {a/k: 1}}]}]
    t2: [{driver: b, devices: [{name: x, is: {a/k: 2}}]}]
    t3: [{driver: b, devices: [{name: x, is: {a/k: 3}}]}]
  claims: {c: {requests: [r1, {name: r2, class: b}], match: [[a/k, []]]}}
  steps:
  - {gives: {t1: [p1/d1, ~t/x], t2: [p2/d2, ~t/x], t3: [p3/d3, ~t/x]}, needs: {zone: [c]}}
  - {of: nc, release: [t2]}
  - {gives: {}, stay: [t1, t3], needs: {zone: [b, c]}}
- name: each claim of the plan asks for what its own devices require
  slices:
  - {pool: p1, node: {zone: a}, devices: [d1]}
  - {pool: p2, driver: b, node: {zone: a, capacity: spot}, devices: [d2]}
  candidates: {one: {}, two: {}, three: {}}
  claims: {c1: [r], c2: [{name: r, class: b}]}
  steps:
  - {ask: one, claims: [c1, c2], needs: {capacity: [spot], zone: [a]}}
  - {ask: two, claims: [c1], needs: {zone: [a]}}
  - {ask: three, claims: [c2], needs: {capacity: [spot], zone: [a]}}
- name: a device of two claims is free if the pods of both go
  slices: [{devices: [d]}]
  deleting: [u1, u2]
  claims: {c: [r], k1: {has: [p/d], users: [u1]}, k2: {has: [p/d], users: [u2]}}
  steps: [{gives: {t: [p/d]}}]
- name: a device of two claims stays taken if something else than a pod uses one of them
  slices: [{devices: [d]}]
  deleting: [u1]
  claims: {c: [r], k1: {has: [p/d], users: [u1]}, k2: {has: [p/d], users: [{apiGroup: batch, resource: jobs, name: u1, uid: u1}]}}
  steps: [{says: at most 0 free}]
- name: shares that nobody or something else than a pod uses stay taken
  slices: [{devices: [{name: d, shared: true, has: {memory: 16}}]}]
  deleting: [u1]
  claims:
    nobody: {has: [{device: p/d, takes: {a/memory: 8}}]}
    job: {has: [{device: p/d, takes: {a/memory: 4}}], users: [{apiGroup: batch, resource: jobs, name: u1, uid: u1}]}
    c1: [{name: r, takes: {memory: 5}}]
    c2: [{name: r, takes: {memory: 4}}]
  steps: [{claims: [c1], says: at most 0 free}, {claims: [c2], gives: {t: [p/d]}}]
