{{- include "odradek.validate" . }}
{{- $scheme := include "odradek.scheme" . | upper }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "odradek.name" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "odradek.labels" $ | nindent 4 }}
  annotations:
    odradek/controllers: {{ quote .Values.controllers }}
    odradek/protocol: {{ include "odradek.protocol" . }}
spec:
  serviceName: {{ include "odradek.name" . }}-nodes
  replicas: {{ .Values.replicas }}
  # A quorum needs several pods at once. Updates still go one by one.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "odradek.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "odradek.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- include "odradek.strings" . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ print (include "odradek.properties" .) (include "odradek.start" .) | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- include "odradek.strings" . | nindent 8 }}
        {{- end }}
    spec:
      # A Service named kafka would set variables that look like settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- range $key, $value := pick .Values "serviceAccountName" "priorityClassName" "nodeSelector" "affinity" "tolerations" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range $key, $action := dict "topology.kubernetes.io/zone" .Values.spread.zones "kubernetes.io/hostname" .Values.spread.machines }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ $action }}
          # Machines that take no such pods, such as the control plane, do not count.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              {{- include "odradek.selector" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: odradek
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion | toJson | trimAll "\"" }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [bash, /etc/odradek/config/start.sh]
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: HOST_IP
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            {{- with .Values.rackLabel }}
            - name: RACK
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['{{ . }}']" } }
            {{- end }}
            {{- with $secret := .Values.auth.existingSecret }}
            {{- range list "INTER_BROKER" "CONTROLLER" }}
            - name: KAFKA_{{ . }}_USER
              value: odradek-node
            - name: KAFKA_{{ . }}_PASSWORD
              valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: node-password } }
            {{- end }}
            - name: KAFKA_FIRST_ADMIN
              valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: admin } }
            - name: KAFKA_FIRST_USERS
              valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: users, optional: true } }
            - name: KAFKA_CONSOLE_SESSION_SECRET
              valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: session-secret } }
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: brokers, containerPort: 9091 }
            - { name: clients, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: http, containerPort: 9080 }
            {{- if (.Values.schemaRegistry).enabled }}
            - { name: registry, containerPort: 8081 }
            {{- end }}
            {{- if .Values.external.enabled }}
            - { name: external, containerPort: 9094 }
            {{- end }}
          # A restart would not help a node that waits for others, so only readiness depends on them.
          startupProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 12
          readinessProbe:
            httpGet: { path: /health/caught-up, port: http, scheme: {{ $scheme }} }
            {{- if gt (int .Values.replicas) 1 }}
            # Evictions ignore a StatefulSet's minReadySeconds. So do updates of Parallel pods in many Kubernetes versions.
            initialDelaySeconds: {{ .Values.minReadySeconds }}
            {{- end }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/kafka/data }
            - { name: tmp, mountPath: /tmp }
            - { name: config, mountPath: /etc/odradek/config, readOnly: true }
            {{- if .Values.tls.existingSecret }}
            - { name: tls, mountPath: /etc/odradek/tls, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: { name: {{ include "odradek.name" . }} }
        {{- with .Values.tls.existingSecret }}
        - name: tls
          secret: { secretName: {{ quote . }} }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
