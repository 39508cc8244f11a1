# A Queue to copy for each team. Pods that name no queue have what the quotas leave, and borrow the rest.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  # Workloads name it in the label kai.scheduler/queue.
  name: my-team
spec:
  resources:
    # Each of the three is 0 if omitted.
    gpu:
      quota: 4  # guaranteed
      limit: -1  # the most, with what it borrows; -1 is unlimited
      overQuotaWeight: 1  # its weight when idle GPUs are divided
