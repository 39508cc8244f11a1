# What `dra simulate --example` runs: three nodes with ten GPUs, and four workloads that ask for twelve.
#
#   training    a gang of three pods with two H100s each. It runs as a whole or not at all.
#   notebook    asks by CEL for a GPU with less than 32Gi, so it leaves the H100s to others.
#   inference   asks for nvidia.com/gpu, as with a device plugin, and gets a DRA device.
#   fine-tuning a younger gang of two pods with two H100s each. One pod would fit, so both wait.
#
# Only for `dra simulate`: a real cluster has its own nodes and slices.
# Try `dra simulate --example --explain fine-tuning-0`. Then copy this file, and set its minMember to 1.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.nvidia.com}
spec:
  extendedResourceName: nvidia.com/gpu
  selectors:
    - cel: {expression: device.driver == "gpu.nvidia.com"}
---
apiVersion: v1
kind: Node
metadata: {name: h100-a, labels: {example.com/gpu-model: H100}}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110"}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: h100-a-gpus}
spec:
  driver: gpu.nvidia.com
  nodeName: h100-a
  pool: {name: h100-a, generation: 1, resourceSliceCount: 1}
  devices:
    - {name: gpu-0, attributes: {productName: {string: H100}}, capacity: {memory: {value: 80Gi}}}
    - {name: gpu-1, attributes: {productName: {string: H100}}, capacity: {memory: {value: 80Gi}}}
    - {name: gpu-2, attributes: {productName: {string: H100}}, capacity: {memory: {value: 80Gi}}}
    - {name: gpu-3, attributes: {productName: {string: H100}}, capacity: {memory: {value: 80Gi}}}
---
apiVersion: v1
kind: Node
metadata: {name: h100-b, labels: {example.com/gpu-model: H100}}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110"}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: h100-b-gpus}
spec:
  driver: gpu.nvidia.com
  nodeName: h100-b
  pool: {name: h100-b, generation: 1, resourceSliceCount: 1}
  devices:
    - {name: gpu-0, attributes: {productName: {string: H100}}, capacity: {memory: {value: 80Gi}}}
    - {name: gpu-1, attributes: {productName: {string: H100}}, capacity: {memory: {value: 80Gi}}}
    - {name: gpu-2, attributes: {productName: {string: H100}}, capacity: {memory: {value: 80Gi}}}
    - {name: gpu-3, attributes: {productName: {string: H100}}, capacity: {memory: {value: 80Gi}}}
---
apiVersion: v1
kind: Node
metadata: {name: l4-a, labels: {example.com/gpu-model: L4}}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110"}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: l4-a-gpus}
spec:
  driver: gpu.nvidia.com
  nodeName: l4-a
  pool: {name: l4-a, generation: 1, resourceSliceCount: 1}
  devices:
    - {name: gpu-0, attributes: {productName: {string: L4}}, capacity: {memory: {value: 24Gi}}}
    - {name: gpu-1, attributes: {productName: {string: L4}}, capacity: {memory: {value: 24Gi}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: two-h100}
spec:
  spec:
    devices:
      requests:
        - name: gpu
          exactly:
            deviceClassName: gpu.nvidia.com
            count: 2
            selectors:
              - cel: {expression: 'device.attributes["gpu.nvidia.com"].productName == "H100"'}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: small-gpu}
spec:
  spec:
    devices:
      requests:
        - name: gpu
          exactly:
            deviceClassName: gpu.nvidia.com
            count: 1
            selectors:
              - cel: {expression: 'device.capacity["gpu.nvidia.com"].memory.isLessThan(quantity("32Gi"))'}
---
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: training, creationTimestamp: "2026-01-05T09:00:00Z"}
spec: {minMember: 3}
---
apiVersion: batch/v1
kind: Job
metadata: {name: training}
spec:
  parallelism: 3
  template:
    metadata:
      annotations: {pod-group-name: training}
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      resourceClaims: [{name: gpu, resourceClaimTemplateName: two-h100}]
      containers:
        - {name: worker, image: example.com/trainer, resources: {claims: [{name: gpu}]}}
---
apiVersion: v1
kind: Pod
metadata: {name: notebook}
spec:
  schedulerName: dra-scheduler
  resourceClaims: [{name: gpu, resourceClaimTemplateName: small-gpu}]
  containers:
    - {name: main, image: example.com/notebook, resources: {claims: [{name: gpu}]}}
---
apiVersion: v1
kind: Pod
metadata: {name: inference}
spec:
  schedulerName: dra-scheduler
  nodeSelector: {example.com/gpu-model: L4}
  containers:
    - {name: main, image: example.com/server, resources: {limits: {nvidia.com/gpu: 1}}}
---
apiVersion: scheduling.run.ai/v2alpha2
kind: PodGroup
metadata: {name: fine-tuning, creationTimestamp: "2026-01-05T10:00:00Z"}
spec: {minMember: 2}
---
apiVersion: batch/v1
kind: Job
metadata: {name: fine-tuning}
spec:
  parallelism: 2
  template:
    metadata:
      annotations: {pod-group-name: fine-tuning}
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      resourceClaims: [{name: gpu, resourceClaimTemplateName: two-h100}]
      containers:
        - {name: worker, image: example.com/trainer, resources: {claims: [{name: gpu}]}}
