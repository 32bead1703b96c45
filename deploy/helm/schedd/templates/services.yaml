# The nodes by name. A node is ready only after it has met the others, so the names must come first.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "schedd.name" . }}-nodes
  labels:
    {{- include "schedd.labels" . | nindent 4 }}
    # Sets it apart from the other Service, so that each node is scraped once.
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "schedd.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 7400 }
    - { name: peer, port: 7401 }
    - { name: admin, port: 7402 }
---
# Any ready node, for applications and the dashboard.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "schedd.name" . }}
  labels: {{- include "schedd.labels" . | nindent 4 }}
spec:
  selector: {{- include "schedd.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 7400 }
    - { name: admin, port: 7402 }
