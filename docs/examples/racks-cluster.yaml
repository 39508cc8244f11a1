# The cluster of use/gangs.md: two racks of one block, with three free GPUs and with four.
apiVersion: v1
kind: Node
metadata:
  name: r1-node
  labels: {example.com/block: b1, example.com/rack: r1}
status:
  allocatable: {cpu: "32", memory: 128Gi, pods: "110", nvidia.com/gpu: "3"}
---
apiVersion: v1
kind: Node
metadata:
  name: r2-node
  labels: {example.com/block: b1, example.com/rack: r2}
status:
  allocatable: {cpu: "32", memory: 128Gi, pods: "110", nvidia.com/gpu: "4"}
