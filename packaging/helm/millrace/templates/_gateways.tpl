{{/* The section kubernetes.gateway-services. Values that are reused from an older release lack gatewayServices. */}}
{{- define "millrace.gatewayServices" -}}
{{- $values := .Values.gatewayServices | default dict -}}
{{ dict "max" (ternary 32 $values.max (kindIs "invalid" $values.max)) "skip-annotations" ($values.skipAnnotations | default list) "request-addresses" (ne (toString $values.requestAddresses) "false") | toJson }}
{{- end }}
