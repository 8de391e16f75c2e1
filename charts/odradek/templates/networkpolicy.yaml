{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "odradek.name" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "odradek.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "odradek.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "odradek.selector" . | nindent 14 }}
    - ports: [{ port: 9092 }{{ if (.Values.schemaRegistry).enabled }}, { port: 8081 }{{ end }}]
      {{- with .Values.networkPolicy.clientsFrom }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{ port: 9080 }]
      {{- with .Values.networkPolicy.httpFrom }}
      from: {{ toJson . }}
      {{- end }}
    {{- if .Values.external.enabled }}
    - ports: [{ port: 9094 }]
    {{- end }}
{{- end }}
