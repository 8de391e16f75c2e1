# Three nodes on this machine: docker compose up --wait
# Clients: localhost:9092,localhost:9093,localhost:9094. Console: http://localhost:9080.
# Schema registry: http://localhost:8081. See docs/deployment/docker.md.
name: odradek

x-node: &node
  image: ${ODRADEK_IMAGE_NAME:-localhost/odradek:latest}
  pull_policy: never
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  stop_grace_period: 1m

x-settings: &settings
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@node1:19093,2@node2:19093,3@node3:19093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_SCHEMA_REGISTRY_LISTENERS: http://:8081
  # These come from your shell, if it has them. Without a user, the console is read-only.
  KAFKA_CONSOLE_AUTH:
  KAFKA_CONSOLE_SESSION_SECRET:

services:
  node1:
    <<: *node
    build: .
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://node1:19092,HOST://localhost:9092
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:9080:9080", "127.0.0.1:8081:8081"]
    volumes: ["data1:/var/lib/kafka/data"]

  node2:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://node2:19092,HOST://localhost:9093
    ports: ["127.0.0.1:9093:9093", "127.0.0.1:9081:9080", "127.0.0.1:8082:8081"]
    volumes: ["data2:/var/lib/kafka/data"]

  node3:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://node3:19092,HOST://localhost:9094
    ports: ["127.0.0.1:9094:9094", "127.0.0.1:9082:9080", "127.0.0.1:8083:8081"]
    volumes: ["data3:/var/lib/kafka/data"]

volumes:
  data1:
  data2:
  data3:
