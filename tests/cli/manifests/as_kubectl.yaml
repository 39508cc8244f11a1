# Files that kubectl and `dra` have to agree on (test_as_kubectl.py). Each entry is put into a frame of that file.
# `scalars` stand in a driver's parameters, which the server stores as they arrive.
scalars:
- [y, Y, n, N, yes, No, ON, off, TRUE, tRUE, "~", "null", Null, nULL, ""]
- ["010", "08", "0o10", "0O7", "0x1F", "-0x1f", "0b101", "-0b11", "1_000", "1__0", "+1", "-0", "00", "0_8", "0x", "0o8"]
- ["1e1", "1E+06", "1234e56", "1e999", "3.0", "3.", ".5", "+.5e1", "1.5e3", "1_0.5", "1e-3", ".", "e1", "1e", "1.2.3"]
- ["2025-04-08", "2025-04-08T21:55:32Z", "12:30", "0003:00:02.0", "=", "16Gi", "9223372036854775807", "+", ".infinity"]
- ["'y'", '"08"', "!!str 1", "!!float 1", "!!int '7'", "!mine 1", "!!binary aGk=", "!!null ~", "!!omap [a: 1]"]
- ["{y: 1, off: 2, 010: 3, 1.5: 4, 1e1: 5, 2025-04-08: 6}", "{a: 1, a: 2}", "{a: {b: 1}, a: {c: 2}}", "{'<<': 1}"]
- ["&m {a: 1, b: 1}", "&d {<<: *m, a: 2}", "{<<: *d}", "{a: 3, <<: *m}", "{<<: [*d, *m]}", "{<<: *m, <<: {c: 1}}"]
- ["&twice 1", "&twice 2", "*twice"]
accepted:
  job metadata: ["name: a.b-c", "name: j, labels: {example.com/a: A_b.c, b: ''}", "name: j, annotations: {A.b/c: x y}"]
  job spec: ["parallelism: 1e1", "parallelism: 3.0", "parallelism: 0o10", "suspend: y", "parallelism: 1, parallelism: 2"]
  pod labels: ["a: 'y'", "a: 12e34x", "08: a"]
  container: ["env: [{name: A, value: '1'}]", "resources: {limits: {cpu: 1e0, memory: 1e+06}}"]
  request: ["selectors: [{cel: {expression: '<249*(>true<249*)>'}}]", "selectors: [{cel: {expression: '\"<300*(>\" != \"\"'}}]"]
  object:
  - "apiVersion: v1, kind: Node, metadata: {name: <63*a>.<63*b>}"
  - "apiVersion: v1, kind: ConfigMap, metadata: {name: c, labels: {a: b, a: b}}"
  - "apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: 'My:Role'}"
# With the path that `dra` names.
refused:
  job metadata:
    "name: My_Job": $.metadata.name
    "name: <64*a>": $.metadata.name
    "name: no": $.metadata.name
    "name: j, namespace: a.b": $.metadata.namespace
    "name: j, labels: {a b: c}": $.metadata.labels["a b"]
    "name: j, labels: {a: <64*b>}": $.metadata.labels["a"]
    "name: j, annotations: {a: true}": $.metadata.annotations["a"]
    "name: j, annotations: {a/b/c: d}": $.metadata.annotations["a/b/c"]
  job spec:
    "parallelism: 1.5": $.spec.parallelism
    "parallelism: '2'": $.spec.parallelism
    "backoffLimit: 3000000000": $.spec.backoffLimit
    "completionMode: indexed": $.spec.completionMode
    "backoffLimit: .inf": line 1
  pod labels:
    "a: N": $.spec.template.metadata.labels["a"]
    "a: 09": $.spec.template.metadata.labels["a"]
    "a: 77e12": $.spec.template.metadata.labels["a"]
    "a: two words": $.spec.template.metadata.labels["a"]
  container:
    "env: [{name: A, value: 1}]": $.spec.template.spec.containers[0].env[0].value
    "args: [--epochs, 10]": $.spec.template.spec.containers[0].args[1]
    "command: sleep 1": $.spec.template.spec.containers[0].command
    "ports: [{containerPort: 70000}]": $.spec.template.spec.containers[0].ports[0].containerPort
  request:
    "selectors: [{cel: {expression: '<250*(>true<250*)>'}}]": $.spec.devices.requests[0].exactly.selectors[0].cel.expression
    "selectors: [{cel: {expression: device.drivr}}]": $.spec.devices.requests[0].exactly.selectors[0].cel.expression
    "allocationMode: All, count: 2": $.spec.devices.requests[0].exactly.count
  object:
    "apiVersion: v1, kind: NODE, metadata: {name: a}": $.kind
    "apiVersion: v1, kind: Pods, metadata: {name: a}": $.kind
    "apiVersion: apps/v1, kind: Deploymnet, metadata: {name: a}": $.kind
    "apiVersion: v1, kind: Deployment, metadata: {name: a}": $.apiVersion
    "apiVersion: resources.k8s.io/v1, kind: DeviceClass, metadata: {name: a}": $.apiVersion
    "apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: a}, value: 2e9": $.value
    "apiVersion: v1, kind: Namespace, metadata: {name: a.b}": $.metadata.name
    "apiVersion: v1, kind: ConfigMap, metadata: {name: c}, data: {port: 80}": $.data["port"]
    "apiVersion: v1, kind: Node, metadata: {name: a}, spec: {taints: [{key: k, effect: Never}]}": $.spec.taints[0].effect
    ? "apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {app: a}},
      template: {metadata: {labels: {app: b}}, spec: {containers: [{name: c, image: i}]}}}"
    : $.spec.template.metadata.labels["app"]
    ? "apiVersion: batch/v1, kind: CronJob, metadata: {name: c}, spec: {schedule: '@daily',
      jobTemplate: {spec: {template: {spec: {restartPolicy: Always, containers: [{name: c, image: i}]}}}}}"
    : $.spec.jobTemplate.spec.template.spec.restartPolicy
