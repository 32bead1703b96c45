{{- /* Not rendered for tools that only apply templates: they would run it before the first start. */}}
{{- if and .Release.IsUpgrade .Values.upgradeCheck.enabled (not (include "schedd.arePodsRefused" .)) }}
{{- $name := include "schedd.name" . }}
# The controller stops the last pod without looking at the others, or at the disruption budget.
# This runs the new image, so one that cannot be pulled stops no node either.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-check
  labels: {{- include "schedd.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  # With time to pull the image.
  activeDeadlineSeconds: {{ add .Values.upgradeCheck.waitSeconds 180 }}
  template:
    metadata:
      # Not those of the selector, or the Services and the disruption budget would count this pod.
      labels:
        app.kubernetes.io/name: schedd-check
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.upgradeCheck.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- include "schedd.podSpec" . | nindent 6 }}
      containers:
        - name: check
          {{- include "schedd.container" . | nindent 10 }}
          command: [schedctl, cluster, health, --wait, "{{ .Values.upgradeCheck.waitSeconds }}s"]
          env:
            - { name: SCHEDCTL_ENDPOINTS, value: {{ include "schedd.endpoints" . | quote }} }
            {{- include "schedd.schedctlEnv" . | nindent 12 }}
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi }
          volumeMounts: {{- include "schedd.mounts" . | nindent 12 }}
      volumes: {{- include "schedd.volumes" . | nindent 8 }}
{{- end }}
