apiVersion: v1
kind: Namespace
metadata:
  name: dra-scheduler-system
  labels:
    # No stricter level admits the host network of the bootstrap replica.
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/audit: restricted
