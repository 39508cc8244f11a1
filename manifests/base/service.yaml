# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: v1
kind: Service
metadata:
  name: dra-scheduler-metrics
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # Every replica has metrics of its own, also one that is not ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: dra-scheduler
  ports:
    - name: http
      port: 8080
      targetPort: http
