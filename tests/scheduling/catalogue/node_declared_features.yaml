plugin: NodeDeclaredFeatures
anchors:
- &restarts {restartPolicy: Never, restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: In, values: [3]}}]}
- &skipping {status: {declaredFeatures: [DRAOptionalNodeOperations]}}
base:
  nodes:
    none: {}
    one: {status: {declaredFeatures: [RestartAllContainersOnContainerExits]}}
    two: {status: {declaredFeatures: [RestartAllContainersOnContainerExits, UserNamespacesHostNetworkSupport]}}
cases:
- line: 229
  name: a node must declare every feature that the pod needs
  pod: {spec: {hostNetwork: true}}
  skips: true
  then:
  - {pod: {container: *restarts}, fits: [one, two], refuses: node(s) didn't match Pod's required features}
  - {pod: {spec: {hostUsers: false}}, fits: [two], refuses: UserNamespacesHostNetworkSupport}
- name: the pod wakes when a node declares what its init container needs
  pod: {spec: {initContainers: [{name: init, volumeMounts: [{name: v, mountPath: /v, bindMountOptions: [noexec]}]}]}}
  refuses: VolumeBindMountOptions
  then: [{nodes: {none: {status: {declaredFeatures: [VolumeBindMountOptions]}}}, wakes: true, fits: [none]}]
- name: an isolated pod needs a kubelet that isolates it
  pod: {spec: {podNetwork: Isolated}}
  refuses: NetworkIsolatedPods
- name: either choice of a cgroup namespace needs the feature
  pod: {container: {hostCgroupNamespace: false}}
  refuses: CgroupNamespacesSupport
- &fabric
  plugin: DynamicResources
  name: a device that skips node operations is for nodes that declare the feature
  features: {DRAOptionalNodeOperations: true}
  classes: {a: {}}
  nodes: {a: {}, b: {}}
  slices: [{devices: [d], skips: ["*"]}]
  pod: {wants: [r]}
  refuses: feature DRAOptionalNodeOperations of the node is off
  then:
  - {nodes: {b: *skipping}, wakes: true, fits: [b]}
  - {slices: [{devices: [d], skips: ["*"]}, {pool: q, devices: [d]}], fits: [a, b]}
- <<: *fabric
  name: without the gate no node gets a device that skips node operations
  features: {}
  nodes: {a: *skipping}
  refuses: feature DRAOptionalNodeOperations is off
  then: []
- name: a missing feature is reported beside a missing extended resource
  pod: {container: *restarts, asks: {example.com/fpga: 1}}
  fits: [one, two]
