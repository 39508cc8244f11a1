# Claims of pods that no node serves yet.
- name: a claim makes a NodeClaim of the types that have the device
  types: {plain: {}, gpu: {devices: {a: 1}}, other: {devices: {b: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [gpu], drivers: [a], pool: default}]
- name: a pod without claims asks for no drivers
  types: {gpu: {devices: {a: 1}, price: 3}, plain: {}}
  pods: {p: {}}
  makes: [{pods: [p], types: [plain], drivers: []}]
- name: a claim that somebody made by hand is served as well
  types: {gpu: {devices: {a: 1}}}
  claims: {c: [r]}
  pods: {p: {claims: [c]}}
  makes: [{pods: [p], types: [gpu], drivers: [a]}]
- name: two pods share a NodeClaim of two devices
  types: {gpu: {devices: {a: 2}}}
  pods: {p: {wants: [r]}, q: {wants: [r]}}
  makes: [{pods: [p, q], types: [gpu]}]
- name: types of one device are two NodeClaims
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}, q: {wants: [r]}}
  makes: [{pods: [p]}, {pods: [q]}]
- name: all devices of a type are one claim's
  types: {gpu: {devices: {a: 3}}}
  pods: {p: {wants: [{name: r, count: all}]}, q: {wants: [r]}}
  makes: [{pods: [p]}, {pods: [q]}]
- name: admin access and a normal request of one claim need a device each, and two such claims no more
  namespaces: {default: {admin: true}}
  types: {one: {devices: {a: 1}}, two: {devices: {a: 2}, price: 2}}
  pods: {p: {wants: [{name: look, admin: true}, use]}, q: {wants: [use, {name: look, admin: true}]}}
  makes: [{pods: [p, q], types: [two]}]
- name: types of one device serve no claim that uses a device and looks at one
  namespaces: {default: {admin: true}}
  types: {one: {devices: {a: 1}}}
  pods: {p: {wants: [{name: look, admin: true}, use]}, q: {wants: [{name: look, admin: true}]}}
  makes: [{pods: [q]}]
  refuses: {p: no choice of free devices meets all requests and constraints at once}
- name: a claim of more configurations than an allocation can carry gets no node
  classes:
    c1: &full
      config: [
        &one {opaque: {driver: a, parameters: {v: 1}}}, *one, *one, *one, *one, *one, *one, *one, *one,
        *one, *one, *one, *one, *one, *one, *one, *one, *one, *one, *one, *one, *one, *one, *one, *one,
        *one, *one, *one, *one, *one, *one, *one
      ]
    c2: *full
    c3: {config: [*one]}
  types: {gpu: {devices: {a: 3}}}
  pods:
    p: {wants: [{name: r, class: c1}, {name: s, class: c2}, {name: t, class: c3}]}
    q: {wants: [{name: r, class: c1}, {name: s, class: c2}, {name: t, class: c2}]}
  makes: [{pods: [q]}]
  refuses: {p: 'its allocation would carry 65 configurations'}
- name: devices of two requests agree on an attribute
  types:
    apart: {devices: [{driver: a, name: x, is: {numa: 0}}, {driver: b, name: y, is: {a/numa: 1}}]}
    joined: {devices: [{driver: a, name: x, is: {numa: 0}}, {driver: b, name: y, is: {a/numa: 0}}]}
  claims: {c: {requests: [r, {name: s, class: b}], match: [[a/numa, []]]}}
  pods: {p: {claims: [c]}}
  makes: [{pods: [p], types: [joined], drivers: [a, b]}]
- name: the fallback is taken where no type has what is preferred
  types: {gpu: {devices: {b: 1}}}
  claims: {c: [{name: r, first: [{name: best, class: a}, {name: fallback, class: b}]}]}
  pods: {p: {claims: [c]}}
  makes: [{pods: [p], types: [gpu], drivers: [b]}]
- name: what is preferred is taken where a type has both
  types: {both: {devices: {a: 1, b: 1}}}
  claims: {c: [{name: r, first: [{name: best, class: a}, {name: fallback, class: b}]}]}
  pods: {p: {claims: [c]}}
  makes: [{pods: [p], types: [both], drivers: [a]}]
- name: types that have only the fallback leave where others have what is preferred
  types: {best: {devices: {a: 1}, price: 9}, worse: {devices: {b: 1}}}
  claims: {c: [{name: r, first: [{name: best, class: a}, {name: fallback, class: b}]}]}
  pods: {p: {claims: [c]}}
  makes: [{pods: [p], types: [best], drivers: [a]}]
- name: every driver is listed in order
  types: {both: {devices: {b: 1, a: 1}}}
  pods: {p: {wants: [{name: s, class: b}, r]}}
  makes: [{pods: [p], types: [both], drivers: [a, b]}]
- name: a device that is in use makes another node
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
  then:
  - launched: {p: {type: gpu, node: n1, ready: true}}
    binds: {p: n1}
  - pods: {q: {wants: [r]}}
    makes: [{pods: [q]}]
- name: a claim that has its device is left alone
  types: {gpu: {devices: {a: 2}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
  then:
  - launched: {p: {type: gpu, node: n1, ready: true}}
    binds: {p: n1}
  - pods: {q: {wants: [r]}}
    binds: {q: n1}
- name: a pod waits for its claim and is planned once it is there
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {claims: [c]}}
  refuses: {p: ResourceClaim default/c does not exist}
  then:
  - claims: {c: [r]}
    makes: [{pods: [p]}]
- name: a claim that its template has not made yet is waited for
  types: {plain: {}}
  pods: {p: {made: {}, claims: []}, q: {made: {g: {resourceClaimName: q-g}}}}
  makes: [{pods: [p], types: [plain]}]
  refuses: {q: ResourceClaim default/q-g does not exist}
- name: a device that no type has makes no NodeClaim
  types: {other: {devices: {b: 1}}, plain: {}}
  pods: {p: {wants: [r]}}
  refuses: {p: [no new node, NodePool default]}
- name: a class that does not exist makes no NodeClaim
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [{name: r, class: nobody}]}}
  refuses: {p: nobody}
- name: a claim that the status says is not needed asks for nothing
  types: {plain: {}, gpu: {devices: {a: 1}}}
  pods: {p: {made: {g: {}}}}
  makes: [{pods: [p], types: [plain], drivers: []}]
- name: claims with devices in two zones make no NodeClaim
  types: {gpu: {zones: [z1, z2]}}
  slices: [{pool: p1, node: {zone: z1}, devices: [x]}, {pool: p2, node: {zone: z2}, devices: [y]}]
  claims: {c: {has: [p1/x], at: {zone: z1}}, d: {has: [p2/y], at: {zone: z2}}}
  pods: {p: {claims: [c, d]}}
  refuses: {p: no new node}
- name: a device on the wrong architecture makes no NodeClaim
  types: {arm: {devices: {a: 1}, needs: {arch: arm64}}, plain: {}}
  pods: {p: {wants: [r], selector: {arch: amd64}}}
  refuses: {p: no new node}
- name: pods with and without devices are planned together
  types: {gpu: {devices: {a: 1}, price: 5}, plain: {price: 1}}
  pods: {p: {wants: [r]}, q: {}}
  makes: [{pods: [p, q], types: [gpu], drivers: [a]}]
- name: the count of the claim decides and the largest type stays
  types: {two: {devices: {a: 2}}, four: {devices: {a: 4}}, eight: {devices: {a: 8}}}
  pods: {p: {wants: [{name: r, count: 3}]}}
  makes: [{pods: [p], types: [eight, four]}]
- name: attributes of templates are looked at type by type
  types:
    old: {devices: [{driver: a, name: x, is: {gen: 1}}]}
    new: {devices: [{driver: a, name: x, is: {gen: 2}}]}
  pods: {p: {wants: [{name: r, where: ['device.attributes["a"].gen == 2']}]}}
  makes: [{pods: [p], types: [new]}]
- name: a pod shares its NodeClaim through a claim of both
  types: {gpu: {devices: {a: 1}}}
  claims: {c: [r]}
  pods: {p: {claims: [c]}, q: {claims: [c]}}
  makes: [{pods: [p, q]}]
- name: a pod that does not fit beside the claim that it shares is not given another node
  types: {gpu: {devices: {a: 1}, cpu: 2}}
  claims: {c: [r]}
  pods: {p: {claims: [c], cpu: 1500m}, q: {claims: [c]}}
  makes: [{pods: [p]}]
  refuses: {q: no new node}
- name: a device for the whole cluster is found once and used by all
  types: {plain: {cpu: 2}}
  slices: [{pool: net, node: all, devices: [x]}]
  claims: {c: [r]}
  pods: {p: {claims: [c], cpu: 1500m}, q: {claims: [c], cpu: 1500m}}
  makes: [{pods: [p], drivers: []}, {pods: [q], drivers: []}]
- name: a device that pods wait for is planned with like any other
  types: {fabric: {devices: [{driver: a, binds: true, conditions: [attached], failures: [broken]}]}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [fabric], drivers: [a]}]
  then:
  - launched: {p: {type: fabric, node: n1, ready: true}}
    binds: {p: n1}
- name: where nobody waits for devices those that need it are not planned with
  features: {DRADeviceBindingConditions: false}
  types:
    fabric: {devices: [{driver: a, conditions: [attached], failures: [broken]}]}
    plain: {devices: {a: 1}, price: 2}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [plain]}]
