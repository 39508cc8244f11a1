# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dra-scheduler-bootstrap
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/component: bootstrap
    app.kubernetes.io/name: dra-scheduler
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # It competes for the same Lease as the other replicas of the scheduler, so it needs the same settings.
  replicas: 1
  # Two pods cannot share the host's port.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/component: bootstrap
      app.kubernetes.io/name: dra-scheduler
  template:
    metadata:
      labels:
        app.kubernetes.io/component: bootstrap
        app.kubernetes.io/name: dra-scheduler
        app.kubernetes.io/part-of: dra-scheduler
    spec:
      serviceAccountName: dra-scheduler
      priorityClassName: system-cluster-critical
      # 10 s are what a stop takes at most.
      terminationGracePeriodSeconds: 20
      # A control-plane node of your cluster. A pod that names its node needs no scheduler.
      nodeName: control-plane-1
      # The pods of the network plugin and of kube-proxy may be waiting for this one.
      hostNetwork: true
      tolerations:
        - operator: Exists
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
              value: scheduler
            - name: DRA_LEADER_ELECT
              value: "true"
            - name: DRA_HTTP_ADDRESS
              value: ":10269"
            - name: DRA_CLOSE_ATTRIBUTES
              value: "resource.kubernetes.io/pcieRoot,resource.kubernetes.io/numaNode=dra.net/numaNode"
            - name: DRA_FAULT_TAINTS
              value: ""
            - name: DRA_FEATURE_GATES
              value: ""
            - name: DRA_LOG_FORMAT
              value: "json"
            - name: DRA_SCHEDULER_NAME
              value: "default-scheduler,dra-scheduler"
            # The API server on this node: the address of its Service needs kube-proxy.
            - name: KUBERNETES_SERVICE_HOST
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: KUBERNETES_SERVICE_PORT
              value: "6443"
          ports:
            - name: http
              containerPort: 10269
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
              cpu: "1"
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
