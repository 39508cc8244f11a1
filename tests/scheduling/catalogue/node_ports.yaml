plugin: NodePorts
base:
  nodes: {a: {}}
  pods: {web: {runs: a, ports: [{hostPort: 80, hostIP: 10.0.0.1}]}}
cases:
- {line: 213, name: a pod without host ports is not checked, pod: {ports: [{containerPort: 80, hostPort: 0}]}, skips: true}
- line: 214
  name: the same address, port and protocol conflict
  pod: {ports: [{hostPort: 81, hostIP: 10.0.0.1}]}
  fits: [a]
  then:
  - {pod: {ports: [{hostPort: 80, hostIP: 10.0.0.1}]}, refuses: "10.0.0.1:80/TCP"}
  - {pods: {web: &dns {ports: [{hostPort: 53, protocol: UDP}]}}, pod: *dns, refuses: 53/UDP}
- line: 215
  name: another address or protocol does not conflict
  pod: {ports: [{hostPort: 80, hostIP: 10.0.0.2}, {hostPort: 80, hostIP: 10.0.0.1, protocol: UDP}]}
  fits: [a]
- line: 216
  name: any one of several ports is enough to conflict
  pod: {ports: [81, 80]}
  refuses: 80/TCP
  then: [{pod: {ports: [80, 81]}, refuses: 80/TCP}]
- line: 217
  name: the wildcard conflicts with every address of its protocol
  pod: {ports: [{hostPort: 80, hostIP: 0.0.0.0}]}
  refuses: HostPortTaken
  then:
  - {pods: {web: {ports: [80]}}, pod: {ports: [{hostPort: 80, hostIP: 10.0.0.2}]}, refuses: HostPortTaken}
  - {pod: {ports: [{hostPort: 80, protocol: UDP}]}, fits: [a]}
  - {pods: {web: {ports: [80, {hostPort: 80, protocol: UDP}]}}, refuses: 80/UDP}
- line: 218
  name: a sidecar holds its port and an ordinary init container does not
  pod: {spec: {initContainers: [&init {name: init, ports: [{containerPort: 80, hostPort: 80}]}]}}
  skips: true
  then: [{pod: {spec: {initContainers: [{<<: *init, restartPolicy: Always}]}}, refuses: 80/TCP}]
- name: the pod wakes when the holder of the port leaves
  pod: {ports: [80]}
  then:
  - {pods: {other: {runs: a}}, wakes: false}
  - {pods: {web: null}, wakes: true, fits: [a]}
- name: on an existing node the IPv6 wildcard is an ordinary address, as for kube-scheduler
  pod: {ports: [{hostPort: 80, hostIP: "::"}]}
  fits: [a]
