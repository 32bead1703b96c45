{{- if .Values.serviceMonitor.enabled }}
{{- $name := include "schedd.name" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- include "schedd.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "schedd.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: admin
      interval: {{ .Values.serviceMonitor.interval | quote }}
      # Keeps schedd's own label "namespace".
      honorLabels: true
      # The alert rules tell clusters apart by their job.
      relabelings:
        - { targetLabel: job, replacement: "{{ .Release.Namespace }}/{{ $name }}" }
      {{- with .Values.tlsSecret }}
      scheme: https
      tlsConfig:
        # Pods are scraped at their addresses, which no certificate names.
        serverName: {{ $name }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
        ca:
          secret: { name: {{ . | quote }}, key: authority.pem }
        {{- if include "schedd.isMutual" $ }}
        {{- $client := required "serviceMonitor.clientSecret: with mutual TLS, name a Secret with Prometheus' tls.crt and tls.key" $.Values.serviceMonitor.clientSecret }}
        cert:
          secret: { name: {{ $client | quote }}, key: tls.crt }
        keySecret: { name: {{ $client | quote }}, key: tls.key }
        {{- end }}
      {{- end }}
{{- end }}
