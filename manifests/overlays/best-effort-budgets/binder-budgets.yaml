apiVersion: apps/v1
kind: Deployment
metadata:
  name: dra-binder
  namespace: dra-scheduler-system
spec:
  template:
    spec:
      containers:
        - name: operator
          env:
            - name: DRA_BUDGETS
              value: best-effort
