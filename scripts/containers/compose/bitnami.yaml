# In the style of bitnami/kafka: users in variables, SASL between the nodes, PEM files, and the first controllers.
x-node: &node
  image: ${ODRADEK_IMAGE_NAME}
  user: "1001"
  secrets: [passwords]
  healthcheck:
    test: kafka-topics.sh --bootstrap-server localhost:9095 --list

x-settings: &settings
  ALLOW_PLAINTEXT_LISTENER: "yes"
  KAFKA_KRAFT_CLUSTER_ID: dGhlIHRlc3QgY2x1c3Rlcg
  KAFKA_INITIAL_CONTROLLERS: 0@broker:9093:Zmlyc3QgZGlyZWN0b3J5IQ,1@second:9093:b3RoZXIgZGlyZWN0b3J5IQ
  KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: broker:9093,second:9093
  KAFKA_CFG_PROCESS_ROLES: controller,broker
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_CFG_LISTENERS: EXTERNAL://:9092,CONTROLLER://:9093,INTERNAL://:9094,CHECK://:9095
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: EXTERNAL:SASL_SSL,CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CHECK:PLAINTEXT
  KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
  KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: SCRAM-SHA-256
  KAFKA_CONTROLLER_USER: controllers
  KAFKA_CONTROLLER_PASSWORD: of-controllers
  KAFKA_INTER_BROKER_USER: brokers
  KAFKA_INTER_BROKER_PASSWORD: of-brokers
  KAFKA_CLIENT_USERS: bob,ann
  KAFKA_CLIENT_PASSWORDS_FILE: /run/secrets/passwords
  KAFKA_TLS_TYPE: PEM

services:
  broker:
    <<: *node
    ports: ["9092:9092"]
    environment:
      <<: *settings
      KAFKA_CFG_NODE_ID: 0
      KAFKA_CFG_ADVERTISED_LISTENERS: EXTERNAL://localhost:9092,INTERNAL://:9094,CHECK://:9095
    volumes: ["first:/bitnami/kafka", "${SECRETS}:/opt/bitnami/kafka/config/certs:ro"]
  second:
    <<: *node
    ports: ["9192:9092"]
    environment:
      <<: *settings
      KAFKA_CFG_NODE_ID: 1
      KAFKA_CFG_ADVERTISED_LISTENERS: EXTERNAL://localhost:9192,INTERNAL://:9094,CHECK://:9095
    volumes: ["second:/bitnami", "${SECRETS}:/bitnami/kafka/config/certs:ro"]
secrets:
  passwords:
    file: ${SECRETS}/passwords
volumes:
  first:
  second:
