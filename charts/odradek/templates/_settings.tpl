{{/* The settings that all nodes share. */}}
{{- define "odradek.properties" -}}
{{- $voters := list -}}
{{- range until (int .Values.controllers) -}}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" . (include "odradek.name" $) . (include "odradek.domain" $)) -}}
{{- end -}}
{{- $settings := dict
  "controller.quorum.voters" (join "," $voters)
  "controller.listener.names" "CONTROLLER"
  "inter.broker.listener.name" "BROKERS"
  "listener.security.protocol.map" (replace "*" (include "odradek.protocol" .) "CLIENTS:*,BROKERS:*,CONTROLLER:*,EXTERNAL:*")
  "http.listeners" (printf "%s://:9080" (include "odradek.scheme" .))
  "log.dirs" "/var/lib/kafka/data/logs"
  "default.replication.factor" (min 3 .Values.replicas)
-}}
{{- /* A 1 would count as the operator's choice, and outlast the growth of the cluster. */ -}}
{{- if ge (int .Values.replicas) 3 -}}
{{- $_ := set $settings "min.insync.replicas" 2 -}}
{{- end -}}
{{- if (.Values.schemaRegistry).enabled -}}
{{- $_ := set $settings "schema.registry.listeners" (printf "%s://:8081" (include "odradek.scheme" .)) -}}
{{- end -}}
{{- if .Values.tls.existingSecret -}}
{{- $settings = merge $settings (dict
  "ssl.keystore.type" "PEM"
  "ssl.truststore.type" "PEM"
  "ssl.truststore.location" "/etc/odradek/tls/ca.crt"
) -}}
{{- if .Values.tls.combinedKey -}}
{{- $_ := set $settings "ssl.keystore.location" (printf "/etc/odradek/tls/%s" .Values.tls.combinedKey) -}}
{{- else -}}
{{- $settings = merge $settings (dict
  "config.providers" "tls"
  "config.providers.tls.class" "org.apache.kafka.common.config.provider.DirectoryConfigProvider"
  "ssl.keystore.key" "${tls:/etc/odradek/tls:tls.key}"
  "ssl.keystore.certificate.chain" "${tls:/etc/odradek/tls:tls.crt}"
) -}}
{{- end -}}
{{- end -}}
{{- if .Values.auth.existingSecret -}}
{{- $settings = merge $settings (dict
  "sasl.enabled.mechanisms" "SCRAM-SHA-256,SCRAM-SHA-512"
  "listener.name.brokers.sasl.enabled.mechanisms" "PLAIN"
  "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
  "super.users" "User:odradek-node"
) -}}
{{- end -}}
{{- /* The user's entries extend these lists, since the nodes depend on the chart's. */ -}}
{{- $separators := dict "super.users" ";" "config.providers" "," -}}
{{- range $key, $value := .Values.config -}}
{{- if and (hasKey $separators $key) (hasKey $settings $key) -}}
{{- $value = join (get $separators $key) (list (get $settings $key) $value) -}}
{{- end -}}
{{- $_ := set $settings $key $value -}}
{{- end -}}
{{- /* toJson writes large numbers without an exponent. */ -}}
{{- range $key, $value := $settings -}}
{{ $key }}={{ if kindIs "string" $value }}{{ $value | replace "\\" "\\\\" | replace "\n" "\\n" }}{{ else }}{{ toJson $value }}{{ end }}
{{ end -}}
{{- end -}}

{{/* The script that adds the settings of one pod. */}}
{{- define "odradek.start" -}}
set -eu
id=${POD_NAME##*-}
host=$POD_NAME.{{ include "odradek.domain" . }}
export KAFKA_NODE_ID=$id KAFKA_PROCESS_ROLES=broker
export KAFKA_LISTENERS=CLIENTS://:9092,BROKERS://:9091
export KAFKA_ADVERTISED_LISTENERS=CLIENTS://$host:9092,BROKERS://$host:9091
if ((id < {{ .Values.controllers }})); then
  KAFKA_PROCESS_ROLES+=,controller
  KAFKA_LISTENERS+=,CONTROLLER://:9093
fi
{{- with .Values.external }}
{{- if .enabled }}
hosts=({{ range .hosts }} {{ squote . }}{{ end }} )
outside=${hosts[id]:-$HOST_IP}
if [[ $outside == *:* ]]; then outside=[$outside]; fi
KAFKA_LISTENERS+=,EXTERNAL://:9094
KAFKA_ADVERTISED_LISTENERS+=,EXTERNAL://$outside:{{ if eq .type "NodePort" }}$(({{ .firstNodePort }} + id)){{ else }}{{ .port }}{{ end }}
{{- end }}
{{- end }}
if [ -n "${RACK-}" ]; then export KAFKA_BROKER_RACK=$RACK; fi
exec odradek serve --config /etc/odradek/config/server.properties
{{- end -}}
