apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# For a cluster that does not serve MutatingAdmissionPolicy: no fractions of GPUs, no opting in, and no guests.
resources:
  - ../../base
patches:
  - path: policies.yaml
  - path: scheduler-setting.yaml
  - patch: |
      $patch: delete
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingAdmissionPolicy
      metadata:
        name: dra-scheduler-fractions
  - patch: |
      $patch: delete
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingAdmissionPolicyBinding
      metadata:
        name: dra-scheduler-fractions
  - patch: |
      $patch: delete
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingAdmissionPolicy
      metadata:
        name: dra-scheduler-guests
  - patch: |
      $patch: delete
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingAdmissionPolicyBinding
      metadata:
        name: dra-scheduler-guests
  - patch: |
      $patch: delete
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingAdmissionPolicy
      metadata:
        name: dra-scheduler-jobs
  - patch: |
      $patch: delete
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingAdmissionPolicyBinding
      metadata:
        name: dra-scheduler-jobs
  - patch: |
      $patch: delete
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingAdmissionPolicy
      metadata:
        name: dra-scheduler-opt-in
  - patch: |
      $patch: delete
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingAdmissionPolicyBinding
      metadata:
        name: dra-scheduler-opt-in
  - patch: |
      $patch: delete
      apiVersion: v1
      kind: Service
      metadata:
        name: dra-scheduler-guests
        namespace: dra-scheduler-system
