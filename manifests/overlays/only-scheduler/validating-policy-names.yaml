apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-fractions
spec:
  # kustomize replaces this list as a whole.
  matchConditions:
    - name: scheduler-name
      expression: >-
        object.spec.schedulerName in ["default-scheduler","dra-scheduler"]
    - name: annotated
      expression: >-
        ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices'].exists(key, object.metadata.?annotations[key].orValue('') != '') &&
        object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') != 'true'
