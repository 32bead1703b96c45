{{/* What the pods of the nodes and of the upgrade check have in common. */}}
{{- define "schedd.podSpec" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ . | quote }}
{{- end }}
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- end -}}

{{- define "schedd.container" -}}
{{- $repository := required "image.repository: name the repository that you pushed the image to" .Values.image.repository -}}
image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end -}}

{{/* Not empty if the client and admin ports demand a client certificate. */}}
{{- define "schedd.isMutual" -}}
{{- if eq (dig "tls" "clients" "" .Values.config) "certified" }}true{{ end -}}
{{- end -}}

{{/* All that schedctl needs but for its endpoints. */}}
{{- define "schedd.schedctlEnv" -}}
# schedctl would send its calls to a proxy that the environment names.
- { name: no_grpc_proxy, value: ".{{ include "schedd.domain" . }}" }
{{- if .Values.tlsSecret }}
- { name: SCHEDCTL_AUTHORITY, value: /etc/schedd/tls/authority.pem }
{{- end }}
{{- if include "schedd.isMutual" . }}
- { name: SCHEDCTL_CERTIFICATE, value: /etc/schedd/tls/node-1.pem }
- { name: SCHEDCTL_CERTIFICATE_KEY, value: /etc/schedd/tls/node-1.key }
{{- end }}
{{- if .Values.keysSecret }}
- { name: SCHEDCTL_API_KEY_FILE, value: /etc/schedd/keys/root.key }
{{- end }}
{{- end -}}

{{- define "schedd.mounts" -}}
- { name: tmp, mountPath: /tmp }
{{- if .Values.tlsSecret }}
- { name: tls, mountPath: /etc/schedd/tls, readOnly: true }
{{- end }}
{{- if .Values.keysSecret }}
- { name: keys, mountPath: /etc/schedd/keys, readOnly: true }
{{- end }}
{{- end -}}

{{- define "schedd.volumes" -}}
- { name: tmp, emptyDir: {} }
{{- range $volume, $secret := dict "tls" .Values.tlsSecret "keys" .Values.keysSecret }}
{{- if $secret }}
# 288 is 0440.
- { name: {{ $volume }}, secret: { secretName: {{ $secret | quote }}, defaultMode: 288 } }
{{- end }}
{{- end }}
{{- end -}}
