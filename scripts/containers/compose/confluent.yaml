# In the style of cp-kafka: a key store and its passwords in files, and users in a JAAS file.
services:
  broker:
    image: ${ODRADEK_IMAGE_NAME}
    hostname: broker
    ports: ["9092:9092"]
    environment:
      CLUSTER_ID: dGhlIHRlc3QgY2x1c3Rlcg
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker:29093
      KAFKA_LISTENERS: PLAINTEXT://broker:29092,CONTROLLER://broker:29093,SASL_SSL://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker:29092,SASL_SSL://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_OPTS: -Djava.security.auth.login.config=/etc/kafka/secrets/users.conf
      KAFKA_SSL_KEYSTORE_FILENAME: broker.p12
      KAFKA_SSL_KEYSTORE_CREDENTIALS: store-password
      KAFKA_SSL_KEY_CREDENTIALS: store-password
      KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE: "false"
      KAFKA_JMX_PORT: 9101
    volumes: ["records:/var/lib/kafka/data", "${SECRETS}:/etc/kafka/secrets:ro"]
    healthcheck:
      test: kafka-topics --bootstrap-server broker:29092 --list
volumes:
  records:
