{{- $name := include "millrace.name" . }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace $name }}
{{- /* Helm would delete the generated Secret if existingSecret named it and this template left it out. */}}
{{- $generated := eq .Release.Name (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $stored) }}
{{- if or (not .Values.existingSecret) (and $generated (eq .Values.existingSecret $name)) }}
apiVersion: v1
kind: Secret
metadata: {{- include "millrace.metadata" . | nindent 2 }}
data:
{{- if $stored.data }}
  {{- toYaml $stored.data | nindent 2 }}
{{- else }}
  {{- /* One certificate for all pods: its CA makes a member, not its name. The CA's key is not kept. */}}
  {{- $ca := genCAWithKey "millrace-cluster" 3650 (genPrivateKey "ecdsa") }}
  {{- $member := genSignedCertWithKey "millrace" nil nil 3650 $ca (genPrivateKey "ecdsa") }}
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $member.Cert }}
  tls.key: {{ b64enc $member.Key }}
  tokens: {{ printf "admin %s\n" (randAlphaNum 48) | b64enc }}
  cookie-secrets: {{ printf "%s\n" (randAlphaNum 48) | b64enc }}
{{- end }}
{{- end }}
