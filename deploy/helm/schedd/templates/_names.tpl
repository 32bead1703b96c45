{{/* Short enough for the suffixes that Kubernetes adds. */}}
{{- define "schedd.name" -}}
{{- $name := ternary .Release.Name (printf "%s-schedd" .Release.Name) (contains "schedd" .Release.Name) -}}
{{- $name | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{/* Follows a pod's name in its DNS name. */}}
{{- define "schedd.domain" -}}
{{ include "schedd.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "schedd.selector" -}}
app.kubernetes.io/name: schedd
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "schedd.labels" -}}
{{ include "schedd.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* The client addresses of all nodes. */}}
{{- define "schedd.endpoints" -}}
{{- $endpoints := list }}
{{- range $id := untilStep 1 (int (add1 .Values.replicas)) 1 }}
{{- $endpoints = append $endpoints (printf "%s-%d.%s:7400" (include "schedd.name" $) $id (include "schedd.domain" $)) }}
{{- end }}
{{- join "," $endpoints -}}
{{- end -}}
