# For pods without the label kai.scheduler/queue. They may use any idle GPU, but are guaranteed none.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: default-queue
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  resources:
    gpu: {quota: 0, limit: -1, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}
