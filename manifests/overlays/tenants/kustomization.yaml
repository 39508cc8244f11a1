apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# Keeps tenants in their queues (docs/operate/tenants.md). It does not include the base, so it can be applied beside any other overlay.
resources:
  - tenants.yaml
