plugin: NodeAffinity
anchors:
- &required requiredDuringSchedulingIgnoredDuringExecution
- &is_a {key: metadata.name, operator: In, values: [a]}
- &large {key: cores, operator: In, values: ["64"]}
base:
  nodes: {a: {labels: {disk: ssd}}, b: {labels: {disk: ssd, cores: 64, rack: r1}}, c: {labels: {cores: 8}}}
cases:
- line: 223
  name: a node needs every label of the selector and may have more
  pod: {selector: {disk: ssd, cores: 64}}
  fits: [b]
  refuses: node(s) didn't match Pod's node affinity/selector
- line: 224
  name: each operator selects its nodes, and an empty term none
  skips: true
  then:
  - {pod: {needs: [{disk: [ssd, nvme]}]}, fits: [a, b]}
  - {pod: {needs: [{cores: {operator: Gt, values: ["8"]}}]}, fits: [b]}
  - {pod: {needs: [{disk: ["!ssd"]}]}, fits: [c]}
  - {pod: {needs: [{cores: {operator: Exists}}]}, fits: [b, c]}
  - {pod: {needs: [{}]}, fits: [], refuses: empty term}
- line: 225
  name: all expressions of one term and the selector must hold
  pod: {needs: [{disk: ssd, cores: 64}]}
  fits: [b]
  then:
  - {pod: {needs: [{rack: r1}, {cores: 8}]}, fits: [b, c]}
  - {pod: {selector: {disk: ssd}}, fits: [b]}
  - {pod: {needs: [{disk: ["!not a value"]}]}, fits: []}
  - {pod: {needs: [{cores: {operator: Gt, values: [many]}}, {rack: r1}]}, fits: [b]}
- line: 226
  name: matchFields selects by name
  pod: {spec: {affinity: {nodeAffinity: {*required : {nodeSelectorTerms: [{matchFields: [*is_a]}]}}}}}
  fits: [a]
  then:
  - pod: {spec: {affinity: {nodeAffinity: {*required : {nodeSelectorTerms: [{matchFields: [*is_a]}, {matchExpressions: [*large]}]}}}}}
    fits: [a, b]
  - pod: {spec: {affinity: {nodeAffinity: {*required : {nodeSelectorTerms: [{matchFields: [*is_a], matchExpressions: [*large]}]}}}}}
    fits: []
  - pod: {spec: {affinity: {nodeAffinity: {*required : {nodeSelectorTerms: [{matchFields: [*is_a, {<<: *is_a, values: [b]}]}]}}}}}
    fits: []
- line: [227, 228]
  decidedOtherwise: There is no `addedAffinity`. It belongs to a scheduler with several profiles; add the affinity to pods at admission instead.
- line: 228
  name: the weights of matching terms are summed and scaled to the best node
  pod: {prefers: [{disk: tape}]}
  scores: {a: 0, b: 0, c: 0}
  then:
  - {pod: {prefers: [{rack: r1}]}, scores: {a: 0, b: 100, c: 0}}
  - pod: {prefers: [{disk: ssd, weight: 2}, {cores: [8, 64], weight: 4}, {rack: r1, weight: 5}]}
    scores: {a: 18, b: 100, c: 36}
- name: the pod wakes when a node gets the label
  pod: {selector: {disk: tape}}
  then: [{nodes: {c: {labels: {disk: tape}}}, wakes: true, fits: [c]}]
