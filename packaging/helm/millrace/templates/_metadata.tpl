{{/* The name of the objects. It ignores the chart's alias, because a renamed Service would lose its address. */}}
{{- define "millrace.name" -}}
{{- $name := .Values.fullnameOverride | default (list .Release.Name .Values.nameOverride | compact | join "-") }}
{{- if gt (len $name) 57 }}
  {{- fail (printf "the name %s is too long (expected: at most 57 characters); set a shorter fullnameOverride" $name) }}
{{- end }}
{{- $name }}
{{- end }}

{{/* It has the objects' name, so that two copies of the chart in one release select different pods. */}}
{{- define "millrace.selector" -}}
app.kubernetes.io/name: millrace
app.kubernetes.io/instance: {{ include "millrace.name" . | quote }}
{{- end }}

{{- define "millrace.labels" -}}
{{ include "millrace.selector" . }}
app.kubernetes.io/version: {{ quote .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ quote .Release.Service }}
{{- end }}

{{/* Of an object that has that name, in the namespace of the release. */}}
{{- define "millrace.metadata" -}}
name: {{ include "millrace.name" . | quote }}
namespace: {{ quote .Release.Namespace }}
labels: {{- include "millrace.labels" . | nindent 2 }}
{{- end }}
