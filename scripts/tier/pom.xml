<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>odradek</groupId>
  <artifactId>tier-beside-kafka</artifactId>
  <version>1</version>
  <profiles>
    <profile>
      <id>kafka</id>
      <dependencies>
        <!-- The plugin does not load in Kafka 4.4, which has moved a class that it needs. -->
        <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
        <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j-impl</artifactId><version>2.24.3</version></dependency>
        <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-core</artifactId><version>2.24.3</version></dependency>
      </dependencies>
    </profile>
    <profile>
      <id>plugin</id>
      <dependencies>
        <dependency><groupId>io.aiven</groupId><artifactId>tiered-storage-for-apache-kafka-core</artifactId><version>1.0.0</version></dependency>
        <dependency><groupId>io.aiven</groupId><artifactId>tiered-storage-for-apache-kafka-storage-filesystem</artifactId><version>1.0.0</version></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
