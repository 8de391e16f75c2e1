import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.Ulimit;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Start.java IMAGE: writes a record through each of the two classes of Testcontainers. */
public class Start {
  public static void main(String[] args) throws Exception {
    var image = DockerImageName.parse(args[0]);
    try (var node = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"))) {
      node.withCreateContainerCmdModifier(Start::limit).start();
      write("apache", node.getBootstrapServers());
    }
    try (var node = new ConfluentKafkaContainer(image.asCompatibleSubstituteFor("confluentinc/cp-kafka"))) {
      node.withCreateContainerCmdModifier(Start::limit).start();
      write("confluent", node.getBootstrapServers());
    }
  }

  /** Podman's API would ask for limits above those of some machines. */
  static void limit(CreateContainerCmd command) {
    command.getHostConfig().withUlimits(List.of(new Ulimit("nofile", 4096L, 4096L), new Ulimit("nproc", 4096L, 4096L)));
  }

  static void write(String topic, String servers) throws Exception {
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", servers), text, text)) {
      System.out.println(producer.send(new ProducerRecord<>(topic, "first")).get());
    }
  }
}
