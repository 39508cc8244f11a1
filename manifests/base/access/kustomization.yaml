apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - scheduler.yaml
  - binder.yaml
  - nodeclaims.yaml
  - podgroups.yaml
  - viewing.yaml
