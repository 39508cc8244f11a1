apiVersion: apps/v1
kind: Deployment
metadata:
  name: dra-scheduler
  namespace: dra-scheduler-system
spec:
  replicas: 1
  template:
    spec:
      containers:
        - name: operator
          env:
            - name: DRA_ROLES
              value: scheduler,binder,nodeclaims,podgroups
            - name: DRA_LOG_LEVEL
              value: debug
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
