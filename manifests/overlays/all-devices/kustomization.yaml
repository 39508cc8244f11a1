apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# One scheduler for the devices: docs/operate/other-schedulers.md. It needs Kubernetes 1.36. To go back, apply the base.
resources:
  - ../../base
patches:
  - path: scheduler-setting.yaml
  - path: policy-options.yaml
    target: {group: admissionregistration.k8s.io, version: v1, kind: MutatingAdmissionPolicy, name: dra-scheduler-opt-in}
