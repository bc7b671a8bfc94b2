{{/* The section kubernetes.gateway-services. Any of its values may be null. */}}
{{- define "millrace.gatewayServices" -}}
{{- $values := .Values.gatewayServices | default dict -}}
{{ dict "max" (ternary 32 $values.max (kindIs "invalid" $values.max)) "skip-annotations" ($values.skipAnnotations | default list) "request-addresses" (ne (toString $values.requestAddresses) "false") | toJson }}
{{- end }}
