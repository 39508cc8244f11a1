plugin: NodeResourcesFit
anchors:
- &fits {fits: [a]}
- &no_cpu {refuses: Insufficient cpu}
- &no_memory {refuses: Insufficient memory}
- &no_fpga {refuses: Insufficient example.com/fpga}
- &small {name: small, resources: {requests: {cpu: 1, memory: 1}}}
- &three_fpgas {name: three, resources: {requests: {example.com/fpga: 3}}}
base:
  nodes: {a: {cpu: 10, memory: 20, has: {example.com/fpga: 5, hugepages-2Mi: 10Mi, ephemeral-storage: 20}}}
  pods: {old: {runs: a, cpu: 5, memory: 5}}
cases:
- line: [231, 232]
  name: a full node takes only a pod without requests
  pods: {old: {runs: a, cpu: 10, memory: 20}}
  <<: *fits
  then: [{pod: {cpu: 1, memory: 1}, refuses: [Insufficient cpu, Insufficient memory]}]
- line: [233, 234, 235]
  name: the largest init container counts
  pods: {old: {runs: a, cpu: 9, memory: 19}}
  pod: {cpu: 1, memory: 1, spec: {initContainers: [*small, {<<: *small, name: second}]}}
  <<: *fits
  then:
  - {pod: {spec: {initContainers: [{name: large, resources: {requests: {cpu: 3}}}, *small]}}, refuses: "cpu, needs 3 "}
  - {pod: {spec: {initContainers: [{name: large, resources: {requests: {memory: 3}}}]}}, <<: *no_memory}
- line: 236
  name: exactly what is free fits
  pod: {cpu: 5, memory: 15}
  <<: *fits
  then:
  - {pod: {cpu: 5001m}, <<: *no_cpu}
  - {pod: {cpu: 5, memory: 16}, <<: *no_memory}
  - {pod: {cpu: 4, memory: 1, spec: {initContainers: [{name: init, resources: {requests: {cpu: 5}}}]}}, <<: *fits}
- line: 237
  name: extended resources are summed like cpu
  pod: {asks: {example.com/fpga: 10}}
  <<: *no_fpga
  then:
  - {pod: {asks: {example.com/fpga: 1}}, <<: *fits}
  - {pod: {spec: {initContainers: &twice [*three_fpgas, {<<: *three_fpgas, name: more}]}}, <<: *fits}
  - {pod: {spec: {initContainers: [], containers: *twice}}, <<: *no_fpga}
  - {pod: {spec: null}, pods: {old: {asks: {example.com/fpga: 5}}}, <<: *no_fpga}
- {line: 238, name: an unknown extended resource, pod: {asks: {example.com/tpu: 1}}, refuses: Insufficient example.com/tpu}
- {line: 238, name: an unknown native resource, pod: {asks: {kubernetes.io/x: 1}}, refuses: Insufficient kubernetes.io/x}
- {line: 238, name: too many hugepages, pod: {asks: {hugepages-2Mi: 12Mi}}, refuses: Insufficient hugepages-2Mi}
- line: 239
  decidedOtherwise: There are no `ignoredResources`. They leave a resource to a scheduler extender, and extenders are not supported.
- line: 240
  name: a request of zero fits an overcommitted resource
  pods: {old: {runs: a, asks: {example.com/fpga: 6}}}
  pod: {asks: {example.com/fpga: 0}}
  <<: *fits
- line: 241
  name: overhead is added
  pod: {cpu: 1, memory: 1, spec: {overhead: {cpu: 3, memory: 13}}}
  <<: *fits
  then: [{pod: {spec: {overhead: {memory: 15}}}, <<: *no_memory}]
- line: 242
  name: pod-level requests replace those of containers
  pod: {asks: {hugepages-2Mi: 6Mi}, spec: {resources: {requests: {cpu: 1, memory: 2, hugepages-2Mi: 10Mi}}}}
  <<: *fits
  then:
  - {pod: {spec: {resources: {requests: {cpu: 7}}}}, <<: *no_cpu}
  - {pods: {old: {memory: 19}}, <<: *no_memory}
  - {pod: {spec: {resources: {requests: {hugepages-2Mi: 20Mi}}}}, refuses: Insufficient hugepages-2Mi}
- line: 243
  name: resources that the pod does not request may be overcommitted
  pods: {old: {runs: a, cpu: 20, memory: 30}}
  pod: {asks: {example.com/fpga: 1}}
  <<: *fits
- line: 244
  name: a resource that the node has none of is left to its DeviceClass
  nodes: {a: {}, b: {has: {example.com/fpga: 0}}}
  pod: {asks: {example.com/fpga: 1}}
  <<: *no_fpga
  then: [{classes: {fpga: {extendedResourceName: example.com/fpga}}, wakes: true, fits: [a, b]}]
- {line: 245, name: a pod without requests still takes a slot, nodes: {a: {pods: 1}}, refuses: Too many pods}
- line: 246
  name: ephemeral storage is a resource like the others
  pods: {old: {runs: a, asks: {ephemeral-storage: 10}}}
  pod: {asks: {ephemeral-storage: 10}, spec: {initContainers: [{name: init, resources: {requests: {ephemeral-storage: 5}}}]}}
  <<: *fits
  then: [{pod: {asks: {ephemeral-storage: 25}}, refuses: Insufficient ephemeral-storage}]
- line: 247
  name: a sidecar is added to the containers
  pod: {cpu: 4, spec: {initContainers: [{<<: *small, restartPolicy: Always}]}}
  <<: *fits
  then: [{pod: {cpu: 5}, <<: *no_cpu}]
- name: the pod wakes when room grows or its own requests shrink
  pod: {cpu: 9}
  then:
  - {pods: {old: {cpu: 6}}, wakes: false}
  - {pods: {old: {cpu: 4}}, wakes: true}
  - {pod: {cpu: 8}, wakes: true}
  - {nodes: {a: {cpu: 11}}, wakes: true}
  - {pods: {old: null}, wakes: true, <<: *fits}
- name: a pod larger than every node does not wake when others leave
  pod: {cpu: 11}
  then: [{pods: {old: null}, wakes: false}]
- name: a node reports its first refusal in kube-scheduler's order
  nodes: {a: {closed: true, taints: ["t:NoSchedule"], cpu: 1, labels: {zone: z1}}}
  pods: {old: {runs: a, ports: [80], labels: {app: old}}}
  pvcs: {data: {pv: disk}}
  pvs: {disk: {claim: data, labels: {topology.kubernetes.io/zone: z2}}}
  pod: {cpu: 2, ports: [80], selector: {disk: ssd}, volumes: [data], anti: [{by: host, of: {app: old}}]}
  reasons: {NodeUnschedulable: 1}
  then:
  - {nodes: {a: {closed: false}}, reasons: {UntoleratedTaint: 1}}
  - {nodes: {a: {taints: []}}, reasons: {NodeSelectorMismatch: 1}}
  - {nodes: {a: {labels: {disk: ssd}}}, reasons: {HostPortTaken: 1}}
  - {pod: {ports: []}, reasons: {InsufficientResource: 1}}
  - {nodes: {a: {cpu: 2}}, reasons: {VolumeZoneConflict: 1}}
