name: ninth-pod-gets-the-freed-device
steps:
  - pods: {worker*8: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}}
  - sees: {worker*8: {main: 1}}
  - pods: {ninth: {containers: [{name: main, resources: {limits: {example.com/gpu: 1}}}]}}
  - pending: {ninth: 0/1 nodes fit}
  - delete: {worker-5: null}
  - sees: {ninth: {main: 1}}
---
name: finished-pods-free-their-devices
steps:
  - pods:
      job*8: {restartPolicy: Never, containers: [{name: main, args: [-for=1s], resources: {limits: {example.com/gpu: 2}}}]}
  - sees: {job*8: {main: 2}}
  - pod: {job*8: {status: {phase: Succeeded}}}
  - pods: {all: {containers: [{name: main, resources: {limits: {example.com/gpu: 8}}}]}}
  - sees: {all: {main: 8}}
---
# As in a StatefulSet: each pod of the name needs a special claim and a BindRequest of its own.
name: same-pod-name-five-times
steps:
  - pods: &pod {db-0: {containers: [{name: main, resources: {limits: {example.com/gpu: 8}}}]}}
  - sees: {db-0: {main: 8}}
  - delete: {db-0: null}
  - pod: {db-0: null}
  - pods: *pod
  - sees: {db-0: {main: 8}}
  - delete: {db-0: null}
  - pod: {db-0: null}
  - pods: *pod
  - sees: {db-0: {main: 8}}
  - delete: {db-0: null}
  - pod: {db-0: null}
  - pods: *pod
  - sees: {db-0: {main: 8}}
  - delete: {db-0: null}
  - pod: {db-0: null}
  - pods: *pod
  - sees: {db-0: {main: 8}}
---
# Every run of a container is held against the allocation.
name: restarted-container-keeps-its-devices
steps:
  - pods: {flaky: {containers: [{name: main, args: [-for=1s], resources: {limits: {example.com/gpu: 2}}}]}}
  - pod: {flaky: {status: {containerStatuses: [{restartCount: 2}]}}}
  - sees: {flaky: {main: 2}}
---
# Nodes offer 2 cpus and 4Gi. kubelet must admit pods that use up the last byte.
name: exact-fit
steps:
  - pods:
      with-init:
        initContainers: [{name: init, args: [-for=0], resources: {requests: {cpu: 1, memory: 2Gi}}}]
        containers: [{name: main, resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {example.com/gpu: 1}}}]
      with-sidecar:
        initContainers: [{name: sidecar, restartPolicy: Always, resources: {requests: {cpu: 400m, memory: 1Gi}}}]
        containers: [{name: main, resources: {requests: {cpu: 600m, memory: 1Gi}}}]
  - sees: {with-init: {main: 1}, with-sidecar: {main: 0}}
  - pods:
      more-cpu: {containers: [{name: main, resources: {requests: {cpu: 1m}}}]}
      more-memory: {containers: [{name: main, resources: {requests: {memory: 1}}}]}
  - pending: {more-cpu: Insufficient cpu, more-memory: Insufficient memory}
  - delete: {with-init: null}
  - sees: {more-cpu: {main: 0}, more-memory: {main: 0}}
