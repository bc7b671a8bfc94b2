{{- $files := dict }}
{{- /* Old pods keep their file, so that they can restart while the new ones fail. */}}
{{- range (lookup "apps/v1" "ReplicaSet" .Release.Namespace "").items }}
  {{- if and .spec.replicas (eq (include "millrace.name" $) (dig "metadata" "labels" "app.kubernetes.io/instance" "" .)) }}
    {{- with $name := dig "spec" "template" "metadata" "annotations" "millrace.io/config" "" . }}
      {{- with (lookup "v1" "ConfigMap" $.Release.Namespace $name).data }}
        {{- $_ := set $files $name (get . "millrace.yaml") }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $_ := set $files (include "millrace.configName" .) (include "millrace.config" .) }}
{{- range $name, $file := $files }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ quote $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "millrace.labels" $ | nindent 4 }}
data:
  millrace.yaml: | {{- trim $file | nindent 4 }}
{{- end }}
