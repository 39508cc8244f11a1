apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# Lets preemption violate PodDisruptionBudgets as a last resort, as kube-scheduler does: docs/use/preemption.md.
resources:
  - ../../base
  - access.yaml
patches:
  - path: scheduler-budgets.yaml
  # With the setting, the binder checks its right when it starts.
  - path: binder-budgets.yaml
