import java.io.FileReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A service with Kafka's Java client. ../program.ts describes its arguments and lines. */
public class Service {
  public static void main(String[] args) throws IOException {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[1]);
    if (args.length > 4) settings.load(new FileReader(args[4]));
    if (args[0].equals("producer")) produce(settings, args[2]);
    else consume(settings, args[2], args[3]);
  }

  private static void produce(Properties settings, String topic) {
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String[] words = input.nextLine().split(" ");
      producer.send(
          new ProducerRecord<>(topic, Integer.parseInt(words[0]), null, words[1]),
          (sent, error) ->
              System.out.println(error == null ? "acknowledged " + words[1] : "failed " + words[1] + " " + error));
    }
  }

  private static void consume(Properties settings, String topic, String group) {
    settings.put("group.id", group);
    settings.put("auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) System.out.println("processed " + record.value());
    }
  }
}
