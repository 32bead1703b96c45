{{- if not (or .Values.insecure (and .Values.tlsSecret .Values.keysSecret)) }}
{{- fail "set tlsSecret and keysSecret; for a trial without TLS and keys, set insecure=true" }}
{{- end }}
{{- $name := include "schedd.name" . }}
{{- $ids := untilStep 1 (int (add1 .Values.replicas)) 1 }}
{{- $nodes := list }}
{{- range $id := $ids }}
{{- $host := printf "%s-%d.%s" $name $id (include "schedd.domain" $) }}
{{- $nodes = append $nodes (dict "id" $id "client" (print $host ":7400") "peer" (print $host ":7401") "admin" (print $host ":7402")) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "schedd.labels" . | nindent 4 }}
data:
  {{- (.Files.Glob "files/*").AsConfig | nindent 2 }}
  {{- range $id := $ids }}
  {{- $own := dict
    "node" (dict "id" $id "dataDirectory" "/var/lib/schedd/data")
    "cluster" (dict
      "name" ($.Values.cluster.name | default $.Release.Name)
      "shards" $.Values.cluster.shards
      "replicationFactor" $.Values.replicas
      "nodes" $nodes) }}
  {{- if $.Values.tlsSecret }}
  {{- $_ := set $own "tls" (dict
    "certificateFile" (printf "/etc/schedd/tls/node-%d.pem" $id)
    "keyFile" (printf "/etc/schedd/tls/node-%d.key" $id)
    "authorityFile" "/etc/schedd/tls/authority.pem") }}
  {{- end }}
  {{- if $.Values.keysSecret }}
  {{- $_ := set $own "access" (dict "rootKeyFile" "/etc/schedd/keys/root.key") }}
  {{- $_ := set $own "secrets" (dict "keyFile" "/etc/schedd/keys/secrets.key") }}
  {{- end }}
  {{- if and $.Values.insecure (not (and $.Values.tlsSecret $.Values.keysSecret)) }}
  {{- $_ := set $own "insecure" true }}
  {{- end }}
  node-{{ $id }}.yaml: |
    {{- mergeOverwrite (deepCopy $.Values.config) $own | toYaml | nindent 4 }}
  {{- end }}
