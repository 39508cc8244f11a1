apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: speech}
spec:
  deviceResources:
    - {name: h100, nodeSelector: {nvidia.com/gpu.product: NVIDIA-H100-80GB-HBM3}, quota: 2, limit: 2}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: vision}
spec:
  deviceResources:
    - {name: h100, quota: 2}
    - {name: l4, nodeSelector: {nvidia.com/gpu.product: NVIDIA-L4}, quota: 4}
