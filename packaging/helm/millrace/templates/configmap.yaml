apiVersion: v1
kind: ConfigMap
metadata: {{- include "millrace.metadata" . | nindent 2 }}
data:
  millrace.yaml: | {{- include "millrace.config" . | trim | nindent 4 }}
