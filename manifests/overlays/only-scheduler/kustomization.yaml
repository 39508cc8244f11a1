apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# dra-scheduler as the only scheduler of a cluster: docs/operate/other-schedulers.md. Set nodeName in bootstrap.yaml first.
resources:
  - ../../base
  - bootstrap.yaml
patches:
  - path: namespace.yaml
  - path: scheduler-names.yaml
  - path: binder-names.yaml
  - path: podgroups-names.yaml
  - path: nodeclaims-names.yaml
  - path: policies.yaml
