{{/* The name leaves room for the suffixes of Services, pods and revisions. */}}
{{- define "odradek.name" -}}
{{- $name := ternary .Release.Name (printf "%s-odradek" .Release.Name) (contains "odradek" .Release.Name) -}}
{{- $name = default $name .Values.fullnameOverride -}}
{{- if gt (len $name) 48 -}}
{{- $name = printf "%s-%s" (trunc 39 $name) (sha256sum $name | trunc 8) -}}
{{- end -}}
{{- replace "." "-" $name -}}
{{- end -}}

{{- define "odradek.domain" -}}
{{ include "odradek.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "odradek.bootstrapHost" -}}
{{ include "odradek.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "odradek.scheme" -}}
{{ if .Values.tls.existingSecret }}https{{ else }}http{{ end }}
{{- end -}}

{{- define "odradek.protocol" -}}
{{ if .Values.auth.existingSecret }}SASL_{{ end }}{{ if .Values.tls.existingSecret }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end -}}

{{- define "odradek.selector" -}}
app.kubernetes.io/name: odradek
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "odradek.labels" -}}
{{ include "odradek.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* Labels and annotations must be strings, but --set makes numbers and booleans. */}}
{{- define "odradek.strings" -}}
{{- $lines := list -}}
{{- range $key, $value := . -}}
{{- $text := ternary $value (toJson $value) (kindIs "string" $value) -}}
{{- $lines = append $lines (printf "%q: %q" $key $text) -}}
{{- end -}}
{{ join "\n" $lines }}
{{- end -}}

{{/* Refuses values that would lose data, stop writes or open the cluster by accident. */}}
{{- define "odradek.validate" -}}
{{- $replicas := int .Values.replicas -}}
{{- if lt $replicas (int .Values.controllers) -}}
{{- fail "replicas must be at least controllers: for a single node, set both to 1" -}}
{{- end -}}
{{- with .Values.external -}}
{{- if and .enabled (not $.Values.auth.existingSecret) (not .allowAnonymous) -}}
{{- fail "external.enabled would let anyone read and change everything: set auth.existingSecret, or external.allowAnonymous=true" -}}
{{- end -}}
{{- /* A first port beyond the default range means that the cluster has its own range. */ -}}
{{- $lastPort := ternary 32767 65535 (le (int .firstNodePort) 32767) -}}
{{- if and .enabled (eq .type "NodePort") (gt (add .firstNodePort $replicas -1) $lastPort) -}}
{{- fail (printf "external.firstNodePort must leave room for %d ports up to %d: lower it" $replicas $lastPort) -}}
{{- end -}}
{{- if and .enabled (or .hosts (eq .type "LoadBalancer")) (lt (len .hosts) $replicas) -}}
{{- fail (printf "external.hosts must have a name or address for each of the %d brokers" $replicas) -}}
{{- end -}}
{{- end -}}
{{- if and .Values.tls.combinedKey (not .Values.tls.existingSecret) -}}
{{- fail "tls.combinedKey alone leaves TLS off: set tls.existingSecret too" -}}
{{- end -}}
{{- range $key, $_ := include "odradek.selector" . | fromYaml -}}
{{- if hasKey $.Values.podLabels $key -}}
{{- fail (printf "podLabels must not have %s: the chart selects its pods by it" $key) -}}
{{- end -}}
{{- end -}}
{{- range $key, $value := .Values.config -}}
{{- if and (kindIs "float64" $value) (ge (float64 $value) 9007199254740992.0) -}}
{{- fail (printf "Helm rounds the large number of %s in config: put it in quotes" $key) -}}
{{- end -}}
{{- end -}}
{{- range list "node.id" "broker.id" "process.roles" "listeners" "advertised.listeners" "http.listeners" "log.dir" "log.dirs" "controller.quorum.voters" "num.brokers" -}}
{{- if hasKey $.Values.config . -}}
{{- fail (printf "config must not have %s: the chart sets it" .) -}}
{{- end -}}
{{- end -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "odradek.name" .) -}}
{{- if and (lt $replicas (int .spec.replicas)) (not $.Values.allowScaleDown) -}}
{{- fail (printf "Fewer replicas would take partitions offline: run \"odradek broker drain\" for the brokers from %d on, then set allowScaleDown=true" $replicas) -}}
{{- end -}}
{{- $controllers := dig "metadata" "annotations" "odradek/controllers" "" . -}}
{{- if ne $controllers (toString $.Values.controllers) -}}
{{- fail (printf "controllers cannot change after the installation: keep it at %s" $controllers) -}}
{{- end -}}
{{- $protocol := dig "metadata" "annotations" "odradek/protocol" "" . -}}
{{- if and (ne $protocol (include "odradek.protocol" $)) (gt (int .spec.replicas) 0) -}}
{{- fail (printf "The running nodes use %s and could not reach updated ones. To turn TLS or authentication on or off, uninstall the release and install it again: the volumes stay" $protocol) -}}
{{- end -}}
{{- end -}}
{{- end -}}
