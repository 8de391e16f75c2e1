{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "odradek.name" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "odradek.labels" $ | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- include "odradek.strings" . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "odradek.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: http
      path: /metrics
      scheme: {{ include "odradek.scheme" . }}
      interval: {{ .Values.serviceMonitor.interval }}
      {{- with .Values.tls.existingSecret }}
      tlsConfig:
        serverName: {{ include "odradek.bootstrapHost" $ }}
        ca:
          secret: { name: {{ quote . }}, key: ca.crt }
      {{- end }}
{{- end }}
