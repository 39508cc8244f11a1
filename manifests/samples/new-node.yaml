# A GPU and a network card behind one PCIe root, which no node has yet. With the NodePools and InstanceTypes beside it:
#   dra simulate manifests/samples/new-node.yaml manifests/samples/instancetypes --launch
# Applying it replaces the DeviceClass gpu.nvidia.com. GPUs of a class with another name would not count for quotas.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: gpu.nvidia.com
spec:
  extendedResourceName: nvidia.com/gpu
  selectors:
    - cel:
        expression: device.driver == 'gpu.nvidia.com' && device.attributes['gpu.nvidia.com'].type == 'gpu'
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: rdma-nic
spec:
  selectors:
    - cel:
        expression: device.driver == "dra.net" && device.attributes["dra.net"].?rdma.orValue(false)
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: gpu-and-nic
spec:
  spec:
    devices:
      requests:
        - name: gpu
          exactly:
            deviceClassName: gpu.nvidia.com
        - name: nic
          exactly:
            deviceClassName: rdma-nic
      constraints:
        - matchAttribute: resource.kubernetes.io/pcieRoot
---
apiVersion: v1
kind: Pod
metadata:
  name: needs-a-node
spec:
  schedulerName: dra-scheduler
  tolerations:
    - {key: example.com/accelerated, operator: Exists}
  containers:
    - name: main
      image: busybox:1.37
      resources:
        requests:
          cpu: "4"
        claims:
          - name: pair
  resourceClaims:
    - name: pair
      resourceClaimTemplateName: gpu-and-nic
