# A Queue to copy for each team. Pods that name no queue have what the quotas leave, and borrow the rest.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  # Workloads name it in the label kai.scheduler/queue, or a namespace in dra-scheduler.dev/queue.
  name: my-team
spec:
  resources:
    gpu:
      quota: 4  # guaranteed
      # limit: 8  # the most, with what it borrows; none if omitted
      # overQuotaWeight: 2  # its weight when idle GPUs are divided; write it for all teams or for none
