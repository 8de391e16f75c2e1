# In the style of apache/kafka: a controller and a broker, with a listener for the host.
services:
  controller:
    image: ${ODRADEK_IMAGE_NAME}
    environment:
      <<: &cluster
        CLUSTER_ID: dGhlIHRlc3QgY2x1c3Rlcg
        KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
        KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller:9093
        KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: controller
      KAFKA_LISTENERS: CONTROLLER://:9093
    volumes: ["metadata:/var/lib/kafka/data"]
  broker:
    image: ${ODRADEK_IMAGE_NAME}
    depends_on: [controller]
    command: /etc/kafka/docker/run
    ports: ["9092:9092"]
    environment:
      <<: *cluster
      KAFKA_NODE_ID: 2
      KAFKA_PROCESS_ROLES: broker
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker:19092,PLAINTEXT_HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_LOG_DIRS: /tmp/kraft-combined-logs
      KAFKA_HEAP_OPTS: -Xmx512m
    volumes: ["records:/tmp/kraft-combined-logs"]
    healthcheck:
      test: /opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092
volumes:
  metadata:
  records:
