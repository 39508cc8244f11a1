apiVersion: batch/v1
kind: Job
metadata:
  name: asr
  labels: {kai.scheduler/queue: speech}
spec:
  parallelism: 4
  template:
    spec:
      schedulerName: dra-scheduler
      restartPolicy: Never
      containers: [{name: main, image: trainer, resources: {limits: {nvidia.com/gpu: 2}}}]
