apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# Leaves the GPU pods of namespaces without a queue to kube-scheduler, as optIn.allDevices=false: docs/operate/other-schedulers.md.
resources:
  - ../../base
patches:
  - path: policies.yaml
  - path: scheduler-setting.yaml
