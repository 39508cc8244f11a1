apiVersion: apps/v1
kind: Deployment
metadata:
  name: dra-scheduler
  namespace: dra-scheduler-system
spec:
  template:
    spec:
      containers:
        - name: operator
          env:
            - name: DRA_OPT_IN
              $patch: delete
