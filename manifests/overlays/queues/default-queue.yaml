apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: default-queue
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # For pods without the label kai.scheduler/queue. -1 is unlimited.
  resources:
    gpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}
