{{- if .Values.external.enabled }}
{{- range $id := until (int .Values.replicas) }}
{{- with $.Values.external }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "odradek.name" $ }}-{{ $id }}-external
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "odradek.labels" $ | nindent 4 }}
  {{- with .annotations }}
  annotations:
    {{- include "odradek.strings" . | replace "%ID%" (toString $id) | nindent 4 }}
  {{- end }}
spec:
  type: {{ .type }}
  # A broker leads some partitions while it still catches up on others.
  publishNotReadyAddresses: true
  {{- if and .sourceRanges (eq .type "LoadBalancer") }}
  loadBalancerSourceRanges: {{ toJson .sourceRanges }}
  {{- end }}
  selector:
    {{- include "odradek.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "odradek.name" $ }}-{{ $id }}
  ports:
    - name: external
      port: {{ .port }}
      targetPort: external
      {{- if eq .type "NodePort" }}
      nodePort: {{ add .firstNodePort $id }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
