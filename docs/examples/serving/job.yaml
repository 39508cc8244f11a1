apiVersion: batch/v1
kind: Job
metadata:
  name: train
  labels: {kai.scheduler/queue: research}
spec:
  parallelism: 3
  template:
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 1}}}]
