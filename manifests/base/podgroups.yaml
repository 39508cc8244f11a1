# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dra-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: dra-scheduler
      app.kubernetes.io/component: podgroups
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dra-podgroups
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/component: podgroups
    app.kubernetes.io/name: dra-scheduler
    app.kubernetes.io/part-of: dra-scheduler
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: podgroups
      app.kubernetes.io/name: dra-scheduler
  template:
    metadata:
      labels:
        app.kubernetes.io/component: podgroups
        app.kubernetes.io/name: dra-scheduler
        app.kubernetes.io/part-of: dra-scheduler
    spec:
      serviceAccountName: dra-podgroups
      priorityClassName: system-cluster-critical
      # 10 s are what a stop takes at most.
      terminationGracePeriodSeconds: 20
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          # Replicas that a rolling update is about to remove do not count.
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: podgroups
              app.kubernetes.io/name: dra-scheduler
      securityContext:
        # The image names its user. OpenShift assigns another, and refuses a pod that names its own.
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: dra-scheduler:0.40.0
          imagePullPolicy: IfNotPresent
          env:
            - name: DRA_ROLES
              value: podgroups
            - name: DRA_LEADER_ELECT
              value: "true"
            - name: DRA_HTTP_ADDRESS
              value: ":8080"
            - name: DRA_CLOSE_ATTRIBUTES
              value: "resource.kubernetes.io/pcieRoot,resource.kubernetes.io/numaNode=dra.net/numaNode"
            - name: DRA_FAULT_TAINTS
              value: ""
            - name: DRA_FEATURE_GATES
              value: ""
            - name: DRA_LOG_FORMAT
              value: "json"
            - name: DRA_SCHEDULER_NAME
              value: "dra-scheduler"
          ports:
            - name: http
              containerPort: 8080
          # Ten minutes for a slow start. Not /readyz: a restart helps no replica that waits for a right or a CRD.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 250m
              memory: 384Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
