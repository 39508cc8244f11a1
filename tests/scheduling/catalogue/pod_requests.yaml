# What a running pod holds, read from what it leaves free of a node with 1000 of everything.
plugin: NodeResourcesFit
anchors:
- &init {name: init, resources: {requests: {cpu: 5}}}
- &one {name: one, restartPolicy: Always, resources: {requests: {cpu: 1}}}
- &two {name: two, restartPolicy: Always, resources: {requests: {cpu: 2}}}
- &three {name: three, restartPolicy: Always, resources: {requests: {cpu: 3}}}
- &infeasible [{type: PodResizePending, status: "True", reason: Infeasible}]
base:
  nodes: {a: {cpu: 1000, memory: 1000, has: {ephemeral-storage: 1000}}}
  pod: {cpu: 999}
cases:
- line: 248
  name: sidecars that start after an init container are not added to it
  pods: {old: {runs: a, cpu: 1, spec: {initContainers: [*init, *one, *two, *three]}}}
  refuses: 993 free
- line: 249
  name: an init container runs beside the sidecars before it
  pods: {old: {runs: a, cpu: 1, spec: {initContainers: [*init, *one, *two, {<<: *init, name: later}, *three]}}}
  refuses: 992 free
- line: 250
  name: a sidecar and a large init container outweigh the containers
  pods: {old: {runs: a, cpu: 4, spec: {initContainers: [*one, *init]}}}
  refuses: 994 free
- {line: 251, name: a sidecar keeps running, pods: {old: {runs: a, cpu: 1, spec: {initContainers: [*one]}}}, refuses: 998 free}
- line: 252
  name: a resize holds room unless it is infeasible
  pods: {old: {runs: a, cpu: 4, status: {containerStatuses: [{name: main, allocatedResources: {cpu: 2}, resources: {requests: {cpu: 2}}}]}}}
  refuses: 996 free
  then:
  - {pods: {old: {status: {conditions: [{type: PodResizePending, status: "True", reason: Deferred}]}}}, wakes: false, refuses: 996 free}
  - {pods: {old: {status: {conditions: *infeasible}}}, wakes: true, refuses: 998 free}
- line: 253
  name: an infeasible resize leaves what was allocated before it
  pods:
    old:
      runs: a
      cpu: 6
      status: {conditions: *infeasible, containerStatuses: [{name: main, allocatedResources: {cpu: 4}, resources: {requests: {cpu: 2}}}]}
  refuses: 996 free
- line: 254
  name: the maximum is taken for each resource
  pods:
    old:
      runs: a
      asks: {cpu: 30, memory: 20, ephemeral-storage: 10}
      status:
        containerStatuses:
        - name: main
          allocatedResources: {cpu: 20, memory: 10, ephemeral-storage: 30}
          resources: {requests: {cpu: 10, memory: 30, ephemeral-storage: 20}}
  pod: {asks: {cpu: 971, memory: 972, ephemeral-storage: 973}}
  refuses: [971 (970 free, 972 (970 free, 973 (970 free]
- line: 255
  name: cpu that moves between containers counts once
  pods:
    old:
      runs: a
      spec: {containers: [{name: x, resources: {requests: {cpu: 1}}}, {name: z, resources: {requests: {cpu: 2}}}]}
      status: {containerStatuses: [{name: z, allocatedResources: {cpu: 1}}, {name: x, allocatedResources: {cpu: 2}}]}
  refuses: 997 free
- {line: 256, name: a running pod holds its overhead, pods: {old: {runs: a, cpu: 1, spec: {overhead: {cpu: 2}}}}, refuses: 997 free}
- line: 257
  name: a shrinking sidecar frees room only when kubelet has done it
  pods: {old: {runs: a, spec: {initContainers: [*three]}, status: {initContainerStatuses: [{name: three, resources: {requests: {cpu: 3}}}]}}}
  then:
  - {pods: {old: {spec: {initContainers: [{<<: *one, name: three}]}}}, wakes: false, refuses: 997 free}
  - {pods: {old: {status: {initContainerStatuses: [{name: three, resources: {requests: {cpu: 1}}}]}}}, wakes: true, fits: [a]}
- name: pod-level resources are resized by the same rules
  pods: {old: {runs: a, spec: {resources: {requests: {cpu: 2}}}, status: {allocatedResources: {cpu: 4}, resources: {requests: {cpu: 6}}}}}
  refuses: 994 free
  then:
  - {pods: {old: {status: {resources: {requests: {cpu: 2}}}}}, wakes: true, refuses: 996 free}
  - {pods: {old: {spec: {resources: {requests: {cpu: 9}}}}}, wakes: false, refuses: 991 free}
  - {pods: {old: {status: {conditions: *infeasible}}}, wakes: true, refuses: 996 free}
- name: the totals that kubelet reports for the pod go before those of containers
  pods:
    old:
      runs: a
      cpu: 1
      status: {allocatedResources: {cpu: 3}, resources: {requests: {cpu: 2}}, containerStatuses: [{name: main, allocatedResources: {cpu: 8}}]}
  refuses: 997 free
