# docs/deployment/kubernetes.md explains these values.

image:
  # No image is published: build one, and push it to your registry or load it into your nodes.
  repository: localhost/odradek
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# The name of the Service and the StatefulSet. A change after the installation starts an empty cluster on new volumes.
fullnameOverride: ""

# The number of brokers. A node's id is the number of its pod.
replicas: 3
# The first pods are also controllers. Their number cannot change after the installation.
controllers: 3
# Confirms that the brokers above a lower "replicas" are drained.
allowScaleDown: false

# Broker settings, such as log.retention.hours: 72
config: {}

# Kubernetes refuses changes of these after the installation.
storage:
  size: 20Gi
  className: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt. It turns TLS on at all listeners.
  existingSecret: ""
  # A key of that Secret with both private key and certificate. Nodes reload such a file without a restart.
  combinedKey: ""

auth:
  # A Secret with admin, node-password, session-secret and optionally users. It turns authentication and ACLs on.
  existingSecret: ""

# One Service for each broker, for clients outside Kubernetes.
external:
  enabled: false
  # NodePort or LoadBalancer
  type: NodePort
  # The name or address of each broker. For NodePort the default is the address of the pod's machine.
  hosts: []
  # For NodePort: the port of broker 0. The others follow.
  firstNodePort: 30092
  # For LoadBalancer.
  port: 9094
  sourceRanges: []
  # %ID% in a value becomes the id of the broker.
  annotations: {}
  # Allows outside access without authentication.
  allowAnonymous: false

# ScheduleAnyway or DoNotSchedule, for a pod that cannot be spread evenly.
spread:
  zones: ScheduleAnyway
  machines: DoNotSchedule
# The pod's label that becomes broker.rack, if the pod has it.
rackLabel: topology.kubernetes.io/zone

# Serves Confluent's API for schemas on port 8081 of the Service.
schemaRegistry:
  enabled: false

podDisruptionBudget:
  enabled: true

# Only the nodes reach each other's internal ports.
networkPolicy:
  enabled: true
  # The peers that may reach the clients' port and the HTTP port; all if empty.
  clientsFrom: []
  httpFrom: []

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi

# On OpenShift, set the three ids to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# The least time from a pod's start to its readiness. DNS caches learn its new address before the next pod stops.
minReadySeconds: 30
terminationGracePeriodSeconds: 120
clusterDomain: cluster.local
serviceAccountName: ""
priorityClassName: ""
podLabels: {}
podAnnotations: {}
nodeSelector: {}
affinity: {}
tolerations: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
