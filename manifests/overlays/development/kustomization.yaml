apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# All roles in one process, for a laptop.
resources:
  - ../../base
  - all-roles-access.yaml
images:
  - name: dra-scheduler
    newTag: development
patches:
  - path: all-roles.yaml
  # One patch an object: kustomize cannot take two deletions from one file.
  - patch: |
      $patch: delete
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: dra-binder
        namespace: dra-scheduler-system
  - patch: |
      $patch: delete
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: dra-binder
        namespace: dra-scheduler-system
  - patch: |
      $patch: delete
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: dra-scheduler
        namespace: dra-scheduler-system
  - patch: |
      $patch: delete
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: dra-nodeclaims
        namespace: dra-scheduler-system
  - patch: |
      $patch: delete
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: dra-nodeclaims
        namespace: dra-scheduler-system
  - patch: |
      $patch: delete
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: dra-podgroups
        namespace: dra-scheduler-system
  - patch: |
      $patch: delete
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: dra-podgroups
        namespace: dra-scheduler-system
