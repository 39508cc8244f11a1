apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# The CRDs are applied by themselves and first (docs/operate/install.md): removing this must not remove BindRequests.
resources:
  - access
  - resource-quota.yaml
  - scheduler.yaml
  - binder.yaml
  - nodeclaims.yaml
  - podgroups.yaml
  - flow-schema.yaml
  - fractions.yaml
  - guests.yaml
  - jobs.yaml
  - network-policy.yaml
  - opt-in.yaml
  - queue-warnings.yaml
  - service.yaml
  - tenants.yaml
