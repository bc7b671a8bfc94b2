{{- $service := .Values.service -}}
apiVersion: v1
kind: Service
metadata: {{- include "millrace.metadata" . | nindent 2 }}
  {{- with $service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type }}
  {{- if and $service.externalTrafficPolicy (ne $service.type "ClusterIP") }}
  externalTrafficPolicy: {{ $service.externalTrafficPolicy }}
  {{- end }}
  {{- range $key, $value := pick $service "loadBalancerClass" "loadBalancerSourceRanges" }}
  {{- if $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  ipFamilies: {{ toJson .Values.ipFamilies }}
  ipFamilyPolicy: {{ ternary "SingleStack" "RequireDualStack" (eq 1 (len .Values.ipFamilies)) }}
  selector: {{- include "millrace.selector" . | nindent 4 }}
  ports:
    {{- range concat (list (dict "name" "http" "port" 80) (dict "name" "https" "port" 443)) ($service.extraPorts | default list) }}
    {{- $target := get ($service.targetPorts | default dict) .name | default .port }}
    {{- $target = get (dict "http" 80 "https" 443) (toString $target) | default $target }}
    {{- if has (int $target) (list 9900 7946) }}
      {{- fail (printf "service: port %v of the pods would expose the admin API or the cluster port" $target) }}
    {{- end }}
    - name: {{ quote .name }}
      port: {{ .port }}
      targetPort: {{ $target }}
      protocol: {{ .protocol | default "TCP" }}
      {{- with get ($service.nodePorts | default dict) .name }}
      nodePort: {{ . }}
      {{- end }}
    {{- end }}
---
# For cluster.peers: the name resolves to the addresses of all pods.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "millrace.name" . }}-peers
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "millrace.labels" . | nindent 4 }}
spec:
  clusterIP: None
  ipFamilies: [ {{ first .Values.ipFamilies }} ]
  publishNotReadyAddresses: true   # a pod joins the cluster before it is ready
  selector: {{- include "millrace.selector" . | nindent 4 }}
  ports:
    - { name: cluster, port: 7946 }
