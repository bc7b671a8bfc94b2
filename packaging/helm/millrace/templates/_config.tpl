{{- define "millrace.defaults" -}}
{{- $any := ternary "[::]" "" (has "IPv6" .Values.ipFamilies) -}}
node:
  name: ${POD_NAME}
  shutdown-delay: {{ .Values.shutdown.delaySeconds }}s
  shutdown-grace: {{ .Values.shutdown.graceSeconds }}s
  {{- if has .Values.replicas (list nil "auto") }}
  {{- /* An autoscaler would count the CPU time of the warm-up as load, and add pods that warm up too. */}}
  warm-up: "off"
  {{- end }}
  cookie-secret-file: /var/run/secrets/millrace/cookie-secrets
admin:
  bind: "{{ $any }}:9900"
  token-file: /var/run/secrets/millrace/tokens
cluster:
  bind: "{{ ternary "[${POD_IP}]" "${POD_IP}" (eq "IPv6" (first .Values.ipFamilies)) }}:7946"
  peers: [ "{{ include "millrace.name" . }}-peers:7946" ]
  overrides: shared
  tls:
    certificate: /var/run/secrets/millrace/tls.crt
    key: /var/run/secrets/millrace/tls.key
    ca: /var/run/secrets/millrace/ca.crt
kubernetes:
  class: {{ quote .Values.class.name }}
  publish-service: {{ .Release.Namespace }}/{{ include "millrace.name" . }}
  gateway-services: {{ include "millrace.gatewayServices" . }}
  ingress: { listeners: [ web, secure ] }
  pool-defaults: { overload: "on" }
listeners:
  - { name: web, bind: "{{ $any }}:80", protocol: http }
  - { name: secure, bind: "{{ $any }}:443", protocol: https }
{{- end }}

{{/* Applications from behind ingress-nginx trust these headers, so a client must not supply them. */}}
{{- define "millrace.headers" -}}
set: { X-Real-IP: "%{real_client}", X-Scheme: "%{scheme}", X-Forwarded-Scheme: "%{scheme}" }
remove: [ X-Forwarded-Port, Proxy ]
{{- end }}

{{/* The configuration file. Each section is JSON, so that a string is never read as another type or as syntax. */}}
{{- define "millrace.config" -}}
{{- $extra := deepCopy (.Values.config | default dict) }}
{{- /* Other objects of the chart depend on these keys. */}}
{{- range $key, $instead := dict
      "node.shutdown-delay" "set shutdown.delaySeconds"
      "node.shutdown-grace" "set shutdown.graceSeconds"
      "kubernetes.class" "set class.name"
      "kubernetes.gateway-services" "set gatewayServices"
      "kubernetes.namespace" "the Lease is in the namespace of the release"
      "admin.bind" "the probes use port 9900" }}
  {{- $path := splitList "." $key }}
  {{- if hasKey (get $extra (first $path) | default dict) (last $path) }}
    {{- fail (printf "config.%s cannot be set: %s" $key $instead) }}
  {{- end }}
{{- end }}
{{- $config := mergeOverwrite (include "millrace.defaults" . | fromYaml) (omit $extra "listeners") }}
{{- range .Values.sharedLogins }}
  {{- $listed := get $config.kubernetes.ingress "shared-logins" | default list }}
  {{- $_ := set $config.kubernetes.ingress "shared-logins" (append $listed (ternary (dict "url" .) . (kindIs "string" .))) }}
{{- end }}
{{- range $config.listeners }}
  {{- $more := get ($.Values.listeners | default dict) .name | default dict }}
  {{- range $key := keys . }}
    {{- if hasKey $more $key }}
      {{- fail (printf "the %s of listeners.web and listeners.secure cannot be set: add a listener to config.listeners" $key) }}
    {{- end }}
  {{- end }}
  {{- /* As in nginx. A pod may read /public/..%2fadmin as /admin, so it must not match /public. */}}
  {{- $_ := mergeOverwrite . (dict "path-form" "decoded") $more }}
  {{- $edits := get $more "request-headers" | default list }}
  {{- $edits = ternary $edits (list $edits) (kindIs "slice" $edits) }}
  {{- $_ := set . "request-headers" (prepend $edits (include "millrace.headers" $ | fromYaml)) }}
{{- end }}
{{- $_ := set $config "listeners" (concat $config.listeners ($extra.listeners | default list)) }}
{{- range $key, $section := $config }}
{{ $key }}: {{- toPrettyJson $section | replace "\u0085" "\\u0085" | nindent 2 }}
{{- end }}
{{- end }}

{{- define "millrace.configName" -}}
{{ include "millrace.name" . }}-{{ include "millrace.config" . | sha256sum | trunc 10 }}
{{- end }}
