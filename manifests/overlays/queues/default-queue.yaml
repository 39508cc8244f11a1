# For pods without the label kai.scheduler/queue. Nothing restricts them, so existing workloads go on as before.
# Set a GPU quota once teams have their own queues: nothing can be reclaimed from an unlimited one.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: default-queue
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  resources:
    gpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}
