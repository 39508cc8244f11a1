apiVersion: cases.dra-scheduler.dev/v1
kind: Case
shows: of eight pods four go to the device plugin's node, four to the DRA node, and only the latter get a claim
assignments:
  p0: {node: plugin}
  p1: {node: plugin}
  p2: {node: plugin}
  p3: {node: plugin}
  p4: {node: dra, extended: 1}
  p5: {node: dra, extended: 1}
  p6: {node: dra, extended: 1}
  p7: {node: dra, extended: 1}
pending:
  six: {message: [Insufficient example.com/gpu, needs 6 matching free devices]}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.example.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]
  extendedResourceName: example.com/gpu
---
apiVersion: v1
kind: Node
metadata: {name: dra}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: plugin}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "110", example.com/gpu: "4"}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: dra-gpus}
spec:
  driver: gpu.example.com
  pool: {name: dra, generation: 1, resourceSliceCount: 1}
  nodeName: dra
  devices: [{name: gpu-0}, {name: gpu-1}, {name: gpu-2}, {name: gpu-3}]
---
apiVersion: v1
kind: Pod
metadata: {name: p0}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: plugin}
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: p1}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: plugin}
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: p2}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: plugin}
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: p3}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: plugin}
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: p4}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: dra}
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: p5}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: dra}
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: p6}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: dra}
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: p7}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {kubernetes.io/hostname: dra}
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: six}
spec:
  schedulerName: dra-scheduler
  containers:
  - name: main
    image: example.com/app
    resources: {limits: {example.com/gpu: "6"}}
