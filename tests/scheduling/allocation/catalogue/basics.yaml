# Plain devices, counts, selectors, reach, configuration, limits.
- name: without claims there is nothing to do
  claims: []
  gives: []
- name: one local device pins its claim to the node
  slices: [{devices: [d1]}]
  claims: [[r0]]
  gives: [[r0 d1]]
  reach: [{nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}]
- name: the other node's device is not offered
  node: n2
  slices: [{devices: [d1]}, {driver: b, node: n2, devices: [d2]}]
  claims: [[{name: r0, class: b}]]
  gives: [[r0 d2]]
- name: each request gets the device that fits its selector
  slices: [{devices: [{name: small, has: {memory: 1Gi}}, {name: large, has: {memory: 2Gi}}]}]
  claims:
  - - {name: r0, where: ['device.capacity["a"].memory.compareTo(quantity("1Gi")) >= 0']}
    - {name: r1, where: ['device.capacity["a"].memory.compareTo(quantity("2Gi")) >= 0']}
  gives: [[r0 small, r1 large]]
- name: a request gives the large device back to the one that needs it
  slices: [{devices: [{name: large, has: {memory: 2Gi}}, {name: small, has: {memory: 1Gi}}]}]
  claims:
  - - {name: r0, where: ['device.capacity["a"].memory.compareTo(quantity("1Gi")) >= 0']}
    - {name: r1, where: ['device.capacity["a"].memory.compareTo(quantity("2Gi")) >= 0']}
  gives: [[r0 small, r1 large]]
- name: a claim gives the large device back to the one that needs it
  slices: [{devices: [{name: large, has: {memory: 2Gi}}, {name: small, has: {memory: 1Gi}}]}]
  claims:
  - [{name: r0, where: ['device.capacity["a"].memory.compareTo(quantity("1Gi")) >= 0']}]
  - [{name: r0, where: ['device.capacity["a"].memory.compareTo(quantity("2Gi")) >= 0']}]
  gives: [[r0 small], [r0 large]]
- name: a count is served from several pools
  slices: [{pool: p1, devices: [d1]}, {pool: p2, devices: [d2]}]
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d1, r0 d2]]
- name: a newer generation that is not complete hides the older one
  slices: [{generation: 1, devices: [d1]}, {generation: 2, count: 2, devices: [d2]}]
  says: no device matches (pool a/n1
- name: one slice under two names makes its pool invalid
  slices: [{count: 2, devices: [d1]}, {count: 2, devices: [d1]}]
  says: it has two devices called d1
- name: no slices
  says: no device matches
- name: two claims cannot share one device
  slices: [{devices: [d1]}]
  claims: [[r0], [r0]]
  says: need 2 matching free devices together (at most 1 free)
- name: a class that does not exist is named
  slices: [{devices: [d1]}]
  claims: [[{name: r0, class: gone}]]
  says: 'refused: claim "c0" request "r0": there is no DeviceClass "gone"'
- name: a request without a class
  claims: [[{name: r0, class: ''}]]
  says: 'refused: claim "c0" request "r0": it names no DeviceClass'
- name: devices of two drivers for two claims
  slices: [{devices: [d1]}, {driver: b, devices: [d2]}]
  claims: [[r0], [{name: r0, class: b}]]
  gives: [[r0 d1], [r0 d2]]
- name: one pool name with two drivers is two pools
  slices: [{pool: p, devices: [d1]}, {driver: b, pool: p, devices: [d1]}]
  taken: [a/p/d1]
  claims: [[{name: r0, class: any}]]
  gives: [[r0 d1]]
- name: a device of a zone carries the zone into the result
  slices: [{node: {zone: z1}, devices: [d1]}]
  gives: [[r0 d1]]
  reach: [{nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [z1]}]}]}]
- name: a device of another zone is out of reach
  slices: [{node: {zone: z2}, devices: [d1]}]
  says: no device matches
- name: devices of a zone, of a planet, of all nodes and of the node are pinned to the node
  slices:
  - {node: {zone: z1}, devices: [d1]}
  - {node: all, pool: everywhere, devices: [d2]}
  - {devices: [d3]}
  claims: [[{name: r0, count: 3}]]
  gives: [[r0 d2, r0 d3, r0 d1]]
  reach: [{nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}]
- name: devices of all nodes can be used anywhere
  slices: [{node: all, pool: everywhere, devices: [d1]}]
  gives: [[r0 d1]]
  reach: [null]
- name: requirements of several zone devices are joined
  slices: [{name: s1, node: {zone: z1}, devices: [d1]}, {name: s2, node: all, pool: x, devices: [d2]}]
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d1, r0 d2]]
  reach: [{nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [z1]}]}]}]
- name: a device that binds to the node it is used on pins its claim
  slices: [{node: {zone: z1}, devices: [{name: d1, binds: true}]}]
  gives: [[r0 d1]]
  reach: [{nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}]
- name: a slice whose selector has two terms is closed, a healthy one beside it is not
  slices: [{name: s1, node: [{zone: z1}, {zone: z2}], devices: [d1]}, {name: s2, devices: [d2]}]
  gives: [[r0 d2]]
- name: a slice whose selector has no term is closed
  slices: [{name: s1, node: [], devices: [d1]}, {name: s2, devices: [d2]}]
  gives: [[r0 d2]]
- name: configuration of the class is carried along for all requests
  classes: {a: {config: [{opaque: {driver: a, parameters: {is: x}}}]}}
  slices: [{devices: [d1]}]
  gives: [[r0 d1]]
  config: [[FromClass x]]
- name: configuration of classes names the requests that use them
  classes:
    a: {selectors: [{cel: {expression: device.driver == "a"}}], config: [{opaque: {driver: a, parameters: {is: x}}}]}
    b: {selectors: [{cel: {expression: device.driver == "b"}}], config: [{opaque: {driver: b, parameters: {is: y}}}]}
  slices: [{devices: [d1, d2]}, {driver: b, devices: [d3]}]
  claims: [{requests: [r0, r1, {name: r2, class: b}], config: [[z, [r1, r2]]]}]
  gives: [[r0 d1, r1 d2, r2 d3]]
  config: [[FromClass x r0 r1, FromClass y r2, FromClaim z r1 r2]]
- name: configuration of the claim for some requests keeps their names
  slices: [{devices: [d1, d2, d3]}]
  claims: [{requests: [r0, r1, r2], config: [[z, [r0, r2]]]}]
  gives: [[r0 d1, r1 d2, r2 d3]]
  config: [[FromClaim z r0 r2]]
- name: configuration of the claim is carried along
  slices: [{devices: [d1]}]
  claims: [{requests: [r0], config: [[z, []]]}]
  gives: [[r0 d1]]
  config: [[FromClaim z]]
- name: configuration that covers all requests names none
  slices: [{devices: [d1, d2]}]
  claims: [{requests: [r0, r1], config: [[z, [r1, r0]]]}]
  gives: [[r0 d1, r1 d2]]
  config: [[FromClaim z]]
- name: a selector of an unknown kind
  classes: {a: {selectors: [{}]}}
  says: 'refused: claim "c0" request "r0": selector 1 of class a does not compile'
- name: an unknown allocation mode
  claims: [[{name: r0, mode: Some}]]
  says: 'refused: claim "c0" request "r0": allocationMode is Some'
- name: a count beside all devices
  claims: [[{name: r0, mode: All, count: 2}]]
  says: 'refused: claim "c0" request "r0": count is 2, expected none with allocationMode All'
- name: a constraint of an unknown kind
  claims: [{requests: [r0], match: [[null, []]]}]
  says: 'refused: claim "c0": a constraint is of an unknown kind'
- name: a variable that does not exist in a request
  slices: [{devices: [d1]}]
  claims: [[{name: r0, where: [nothing.there]}]]
  says: 'refused: claim "c0" request "r0": selector 1 of the request does not compile'
- name: a variable that does not exist in a class
  classes: {a: {selectors: [{cel: {expression: nothing.there}}]}}
  slices: [{devices: [d1]}]
  says: 'refused: claim "c0" request "r0": selector 1 of class a does not compile'
- name: a variable that does not exist in a request for all devices
  slices: [{devices: [d1]}]
  claims: [[{name: r0, count: all, where: [nothing.there]}]]
  says: selector 1 of the request does not compile
- name: five hundred devices are too many
  claims: [[{name: r0, count: 500}]]
  says: 'refused: claim "c0": needs 500 devices, a claim holds at most 32'
- name: thirty-two devices are not too many, though there are none
  claims: [[{name: r0, count: 32}]]
  says: no device matches
- name: thirty-two and one are too many
  claims: [[{name: r0, count: 32}, r1]]
  says: 'refused: claim "c0": needs 33 devices'
- name: a selector that fails on a foreign device means that the device does not match
  classes: {any: {}}
  slices: [{devices: [{name: d1, is: {big: true}}]}, {driver: b, devices: [d2]}]
  claims: [[{name: r0, class: any, where: ['device.attributes["a"].big']}]]
  gives: [[r0 d1]]
