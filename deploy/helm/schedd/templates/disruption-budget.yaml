apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "schedd.name" . }}
  labels: {{- include "schedd.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "schedd.selector" . | nindent 6 }}
