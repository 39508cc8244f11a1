apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../../manifests/base]
images:
  - {name: dra-scheduler, newName: localhost/dra-scheduler, newTag: e2e}
patches:
  # After a drain all six replicas share one node of two CPUs.
  - target: {kind: Deployment}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/resources/requests/cpu, value: 200m}
