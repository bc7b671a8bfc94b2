{{- $repository := required "image.repository is required (expected: an image built from Millrace's Containerfile)" .Values.image.repository -}}
{{- $scheme := ternary "HTTP" "HTTPS" (has (dig "admin" "tls" false (.Values.config | default dict)) (list false "off")) -}}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "millrace.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  strategy:
    # A new pod has the routes, sessions and overrides before an old one stops.
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: {{- include "millrace.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "millrace.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{- merge (dict "millrace.io/config" (include "millrace.configName" .)) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ quote .Release.Name }}
      enableServiceLinks: false
      # With time to store a cache.
      terminationGracePeriodSeconds: {{ add .Values.shutdown.delaySeconds .Values.shutdown.graceSeconds 10 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
        sysctls:
          - { name: net.ipv4.ip_unprivileged_port_start, value: "0" }   # for IPv6 too
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [ pod-template-hash ]
          labelSelector:
            matchLabels: {{- include "millrace.selector" $ | nindent 14 }}
        {{- end }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with index $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      containers:
        - name: millrace
          image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [ run, /etc/millrace/millrace.yaml ]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: MILLRACE_JVM_OPTS, value: {{ cat (include "millrace.memoryOptions" .) .Values.jvmOptions | trim | toJson }} }
            {{- range .Values.env }}
            {{- if eq .name "MILLRACE_JVM_OPTS" }}
              {{- fail "env cannot have MILLRACE_JVM_OPTS: set jvmOptions" }}
            {{- end }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: http, containerPort: 80 }
            - { name: https, containerPort: 443 }
            - { name: admin, containerPort: 9900 }
            - { name: cluster, containerPort: 7946 }
          startupProbe:
            httpGet: { path: /health, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 1
            failureThreshold: 180
          livenessProbe:
            httpGet: { path: /health, port: admin, scheme: {{ $scheme }} }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /ready, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ ALL ] }
          volumeMounts:
            - { name: config, mountPath: /etc/millrace, readOnly: true }
            - { name: secrets, mountPath: /var/run/secrets/millrace, readOnly: true }
            - { name: state, mountPath: /var/lib/millrace }
            {{- range .Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ include "millrace.configName" . | quote }} } }
        - { name: secrets, secret: { secretName: {{ .Values.existingSecret | default .Release.Name | quote }}, defaultMode: 0440 } }
        - { name: state, emptyDir: {} }
        {{- range .Values.volumes }}
        - {{ toJson . }}
        {{- end }}
