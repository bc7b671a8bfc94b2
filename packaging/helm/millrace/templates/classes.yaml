apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: {{ quote .Values.class.name }}
  labels: {{- include "millrace.labels" . | nindent 4 }}
  annotations:
    ingressclass.kubernetes.io/is-default-class: {{ .Values.class.default | default false | quote }}
spec:
  controller: millrace.io/controller
{{- if .Capabilities.APIVersions.Has "gateway.networking.k8s.io/v1/GatewayClass" }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: {{ quote .Values.class.name }}
  labels: {{- include "millrace.labels" . | nindent 4 }}
spec:
  controllerName: millrace.io/controller
{{- end }}
