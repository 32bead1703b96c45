{{- $name := include "schedd.name" . }}
{{- include "schedd.refusals" . }}
{{- $scheme := ternary "HTTPS" "HTTP" (not (empty .Values.tlsSecret)) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "schedd.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  ordinals: { start: 1 }
  serviceName: {{ $name }}-nodes
  # No node becomes ready alone, so all start at once. Updates still replace one pod at a time, but
  # the controller waits only for the pods that it has replaced: see upgrade-check.yaml.
  podManagementPolicy: Parallel
  updateStrategy: { type: {{ .Values.updateStrategy }} }
  # Only a margin, which controllers before 1.34 ignore. Readiness does the waiting.
  minReadySeconds: 20
  selector:
    matchLabels: {{- include "schedd.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "schedd.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "schedd.podSpec" . | nindent 6 }}
      # The hook's question (10 s), its drain, the node's wait for its attempts, and 30 s to close.
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds (div (int (dig "timing" "stopTimeoutMs" 30000 (.Values.config | default dict))) 1000) 45 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ .Values.zones.topologyKey }}
          whenUnsatisfiable: {{ .Values.zones.whenUnsatisfiable }}
          {{- if eq .Values.zones.whenUnsatisfiable "DoNotSchedule" }}
          # Otherwise fewer than three zones count as an even spread.
          minDomains: {{ min 3 .Values.replicas }}
          {{- end }}
          labelSelector:
            matchLabels: {{- include "schedd.selector" . | nindent 14 }}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "schedd.selector" . | nindent 14 }}
      {{- if .Values.restore.enabled }}
      initContainers:
        - name: restore
          {{- include "schedd.container" . | nindent 10 }}
          command:
            - sh
            - /etc/schedd/config/restore.sh
            {{- with .Values.restore }}
            {{- with .backupId }}
            - {{ . | quote }}
            {{- end }}
            {{- with .location }}
            - {{ print "--location=" . | quote }}
            {{- end }}
            {{- if .identitySecret }}
            - --identity=/etc/schedd/identity/identity.txt
            {{- end }}
            {{- if .paused }}
            - --paused
            {{- end }}
            {{- if .dryRun }}
            - --dry-run
            {{- end }}
            {{- range .args }}
            - {{ . | quote }}
            {{- end }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - { name: SCHEDCTL_ENDPOINTS, value: {{ include "schedd.endpoints" . | quote }} }
            {{- include "schedd.schedctlEnv" . | nindent 12 }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          resources: {{- include "schedd.resources" . | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/schedd }
            - { name: config, mountPath: /etc/schedd/config, readOnly: true }
            {{- include "schedd.mounts" . | nindent 12 }}
            {{- if .Values.restore.identitySecret }}
            - { name: identity, mountPath: /etc/schedd/identity, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      {{- else if or .Values.restore.backupId .Values.restore.location }}
      {{- fail "restore: a backup is named, but would not be restored; set restore.enabled=true, or remove the name" }}
      {{- else if .Values.restore.dryRun }}
      {{- fail "restore.dryRun: without restore.enabled=true an empty cluster would start" }}
      {{- end }}
      containers:
        - name: schedd
          {{- include "schedd.container" . | nindent 10 }}
          command: [sh, /etc/schedd/config/start.sh]
          {{- if gt (int .Values.replicas) 1 }}
          lifecycle:
            preStop:
              exec:
                command: [sh, /etc/schedd/config/pre-stop.sh]
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: POD_IP
              valueFrom:
                fieldRef: { fieldPath: status.podIP }
            - { name: ADMIN_PORT, value: "7402" }
            {{- if dig "limits" "memory" "" (.Values.resources | default dict) }}
            - name: MEMORY_LIMIT_MIB
              valueFrom:
                resourceFieldRef: { resource: limits.memory, divisor: 1Mi }
            {{- end }}
            {{- with dig "client" "listenHost" (dig "admin" "listenHost" "" .Values.config) .Values.config }}
            # Not in the files: during an upgrade, a pod of version 0.5.0 may read them.
            - { name: SCHEDD_CLIENT_LISTEN_HOST, value: {{ . | quote }} }
            {{- end }}
            - { name: DRAIN_SECONDS, value: {{ .Values.drainSeconds | quote }} }
            # For the scripts, and for `kubectl exec … -- schedctl`.
            - { name: SCHEDCTL_ENDPOINTS, value: "$(POD_NAME).{{ include "schedd.domain" . }}:7400" }
            {{- include "schedd.schedctlEnv" . | nindent 12 }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - { name: client, containerPort: 7400 }
            - { name: peer, containerPort: 7401 }
            - { name: admin, containerPort: 7402 }
          # It only holds the liveness probe back until the admin port is open. If that port is bound
          # to the pod's name, this may be when all other nodes have started, so it never gives up.
          startupProbe:
            tcpSocket: { port: admin }
            periodSeconds: 2
            failureThreshold: 1000000
          livenessProbe:
            {{- if include "schedd.isMutual" . }}
            # The kubelet has no client certificate.
            tcpSocket: { port: admin }
            {{- else }}
            httpGet: { port: admin, path: /livez, scheme: {{ $scheme }} }
            {{- end }}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 12
          # An update takes the next pod when this one is ready: undrained and caught up (start.sh).
          readinessProbe:
            exec:
              command: [sh, -c, "test -e /tmp/settled && sh /etc/schedd/config/ask.sh /servingz"]
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{- include "schedd.resources" . | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/schedd }
            - { name: config, mountPath: /etc/schedd/config, readOnly: true }
            {{- include "schedd.mounts" . | nindent 12 }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - { name: config, configMap: { name: {{ $name }} } }
        {{- include "schedd.volumes" . | nindent 8 }}
        {{- with and .Values.restore.enabled .Values.restore.identitySecret }}
        - { name: identity, secret: { secretName: {{ . | quote }}, defaultMode: 288 } }
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
