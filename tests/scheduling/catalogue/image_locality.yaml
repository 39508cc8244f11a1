plugin: ImageLocality
anchors:
- &small {names: ["example.com:5000/tool:latest"], sizeBytes: 41943040}
- &medium {names: ["example.com/app@sha256:0a", "example.com/app:1"], sizeBytes: 262144000}
- &huge {names: ["example.com/model:1"], sizeBytes: 4194304000}
- &tool {name: tool, image: "example.com:5000/tool"}
base:
  nodes: {a: {status: {images: [*small]}}, b: {status: {images: [*medium]}}}
cases:
- line: 230
  name: the sizes of pulled images are summed, and no tag means latest
  pod: {spec: {containers: [*tool, {name: app, image: "example.com/app:1"}]}}
  scores: {a: 0, b: 5}
  then:
  - {nodes: {a: {status: {images: [*small, *medium]}}, b: {status: null}}, scores: {a: 6, b: 0}}
  - {nodes: {b: {status: {images: [*medium]}}}, scores: {a: 12, b: 11}}
- line: 230
  name: the score is capped, and shrinks with the share of nodes that have the image
  nodes: {a: {}, b: {status: {images: [*huge]}}}
  pod: {container: {image: "example.com/model:1"}}
  scores: {a: 0, b: 100}
  then:
  - {nodes: {c: {}}, pod: {spec: {initContainers: [*tool]}}, scores: {a: 0, b: 66, c: 0}}
  - {nodes: {c: null}, scores: {a: 0, b: 100}}
  - {nodes: {b: null}, scores: {a: 0}}
- line: 230
  name: image volumes and init containers count
  pod: {spec: {volumes: [{name: v, image: {reference: "example.com/app:1"}}]}}
  scores: {a: 0, b: 5}
  then: [{pod: {spec: {volumes: [], initContainers: [{name: init, image: "example.com/app@sha256:0a"}]}}, scores: {a: 0, b: 5}}]
- name: a pull wakes no pod
  pod: {cpu: 100}
  then: [{nodes: {a: {status: {images: [*huge]}}}, wakes: false}]
