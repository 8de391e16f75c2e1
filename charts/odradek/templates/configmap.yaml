apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "odradek.name" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "odradek.labels" $ | nindent 4 }}
data:
  server.properties: |
    {{- include "odradek.properties" . | trim | nindent 4 }}
  start.sh: |
    {{- include "odradek.start" . | nindent 4 }}
