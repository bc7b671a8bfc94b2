{{- $repository := required "image.repository is required (expected: an image built from Millrace's Containerfile)" .Values.image.repository -}}
{{- $scheme := ternary "HTTP" "HTTPS" (has (dig "admin" "tls" false (.Values.config | default dict)) (list false "off")) -}}
{{- $image := printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) -}}
{{- $hostPorts := .Values.hostPorts | default dict -}}
{{- $user := .Values.userId | default 10001 -}}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "millrace.metadata" . | nindent 2 }}
spec:
  {{- if not (has .Values.replicas (list nil "auto")) }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  strategy:
    {{- if values $hostPorts | compact }}
    # Without a spare node, a new pod needs the host ports of an old one.
    rollingUpdate: { maxSurge: 1, maxUnavailable: 1 }
    {{- else }}
    # A new pod has the routes, sessions and overrides before an old one stops.
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
    {{- end }}
  selector:
    matchLabels: {{- include "millrace.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (dict "millrace.io/gateway-services" "v1") (include "millrace.labels" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      annotations: {{- merge (dict "millrace.io/config" (include "millrace.configName" .)) (.Values.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "millrace.name" . | quote }}
      enableServiceLinks: false
      # With time to store a cache.
      terminationGracePeriodSeconds: {{ add .Values.shutdown.delaySeconds .Values.shutdown.graceSeconds 10 }}
      securityContext:
        runAsNonRoot: true
        {{- if ne (toString $user) "auto" }}
        runAsUser: {{ int64 $user }}
        runAsGroup: {{ int64 $user }}
        fsGroup: {{ int64 $user }}
        {{- end }}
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
          image: {{ list $image .Values.image.digest | compact | join "@" | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy | default "IfNotPresent" }}
          args: [ run, /etc/millrace/millrace.yaml ]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: MILLRACE_JVM_OPTS, value: {{ cat (include "millrace.memoryOptions" .) .Values.jvmOptions | trim | toJson }} }
            {{- $names := list }}
            {{- range .Values.env }}
            {{- if eq .name "MILLRACE_JVM_OPTS" }}
              {{- fail "env cannot have MILLRACE_JVM_OPTS: set jvmOptions" }}
            {{- end }}
            {{- $names = append $names .name }}
            - {{ toJson . }}
            {{- end }}
            {{- if not (has "MILLRACE_TOKEN_FILE" $names) }}
            - { name: MILLRACE_TOKEN_FILE, value: /var/run/secrets/millrace/tokens }
            {{- end }}
          ports:
            - { name: http, containerPort: 80 {{- with $hostPorts.http }}, hostPort: {{ . }}{{ end }} }
            - { name: https, containerPort: 443 {{- with $hostPorts.https }}, hostPort: {{ . }}{{ end }} }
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
          resources: {{ .Values.resources | default dict | toJson }}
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
        - { name: secrets, secret: { secretName: {{ .Values.existingSecret | default (include "millrace.name" .) | quote }}, defaultMode: 0440 } }
        - { name: state, emptyDir: {} }
        {{- range .Values.volumes }}
        - {{ toJson . }}
        {{- end }}
