apiVersion: v1
kind: Service
metadata:
  name: {{ include "odradek.name" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "odradek.labels" $ | nindent 4 }}
spec:
  selector:
    {{- include "odradek.selector" . | nindent 4 }}
  ports:
    - { name: clients, port: 9092, targetPort: clients }
    - { name: http, port: 9080, targetPort: http }
    {{- if (.Values.schemaRegistry).enabled }}
    - { name: registry, port: 8081, targetPort: registry }
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "odradek.name" $ }}-nodes
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "odradek.labels" $ | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  # No node is ready before the nodes have found each other.
  publishNotReadyAddresses: true
  selector:
    {{- include "odradek.selector" . | nindent 4 }}
  ports:
    - { name: brokers, port: 9091, targetPort: brokers }
    - { name: clients, port: 9092, targetPort: clients }
    - { name: controller, port: 9093, targetPort: controller }
    - { name: http, port: 9080, targetPort: http }
