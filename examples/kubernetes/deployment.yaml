apiVersion: apps/v1
kind: Deployment
metadata:
  name: millrace
spec:
  # After a rollout, "ctl status" lists the replaced pods as unreachable for an hour.
  replicas: 2
  strategy:
    # A new pod has the sessions and overrides before an old one stops.
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app.kubernetes.io/name: millrace }
  template:
    metadata:
      labels: { app.kubernetes.io/name: millrace }
    spec:
      serviceAccountName: millrace
      terminationGracePeriodSeconds: 50      # above node.shutdown-delay plus node.shutdown-grace, with time to store a cache
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: millrace }
      containers:
        - name: millrace
          image: registry.example.com/millrace:latest     # built from the Containerfile
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: admin, containerPort: 9900 }
            - { name: cluster, containerPort: 7946 }
          startupProbe:
            httpGet: { path: /health, port: admin }
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /health, port: admin }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /ready, port: admin }
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ ALL ] }
          volumeMounts:
            - { name: config, mountPath: /etc/millrace, readOnly: true }
            - { name: secrets, mountPath: /var/run/secrets/millrace, readOnly: true }
            - { name: state, mountPath: /var/lib/millrace }
      volumes:
        - { name: config, configMap: { name: millrace } }
        - { name: secrets, secret: { secretName: millrace, defaultMode: 0440 } }
        # Survives a restart of the container. A new pod needs the API server for its first endpoints.
        - { name: state, emptyDir: {} }
