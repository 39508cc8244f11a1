apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# Turns queues on (docs/use/queues.md). It does not include the base, so it can be applied beside any other overlay.
resources:
  - default-queue.yaml
  - priority-classes.yaml
