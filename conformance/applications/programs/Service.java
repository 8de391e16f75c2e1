import java.io.FileReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A service with Kafka's Java client. ../program.ts describes its arguments and lines. */
public class Service {
  private static final List<String> HABITS = List.of(System.getenv().getOrDefault("HABITS", "").split(","));
  private static final Scanner INPUT = new Scanner(System.in);

  public static void main(String[] args) throws IOException {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[1]);
    if (args.length > 4) settings.load(new FileReader(args[4]));
    try {
      if (args[0].equals("producer")) produce(settings);
      else consume(settings, List.of(args[2].split(",")), args[3]);
    } catch (RuntimeException error) {
      System.out.println("error " + error);
      throw error;
    }
  }

  private static void produce(Properties settings) {
    if (HABITS.contains("short-delivery")) settings.put("delivery.timeout.ms", "40000");
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    while (INPUT.hasNextLine()) {
      for (String record : INPUT.nextLine().split(";")) {
        String[] words = record.split(" ");
        Integer partition = words[1].equals("-") ? null : Integer.valueOf(words[1]);
        String key = words[2].equals("-") ? null : words[2];
        producer.send(
            new ProducerRecord<>(words[0], partition, key, words[3]),
            (sent, error) ->
                System.out.println(
                    error == null ? "acknowledged " + words[3] + " " + sent : "failed " + words[3] + " " + error));
      }
    }
  }

  private static void consume(Properties settings, List<String> topics, String group) throws IOException {
    settings.put("group.id", group);
    settings.put("auto.offset.reset", "earliest");
    if (HABITS.contains("manual-commits")) settings.put("enable.auto.commit", "false");
    if (HABITS.contains("small-fetches")) settings.put("max.partition.fetch.bytes", "1024");
    if (HABITS.contains("read-committed")) settings.put("isolation.level", "read_committed");
    if (HABITS.contains("consumer-protocol")) settings.put("group.protocol", "consumer");
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(topics);
    while (true) {
      poll(consumer);
      if (System.in.available() == 0) continue;
      String[] words = INPUT.nextLine().split(" ");
      if (words[0].equals("stop")) break;
      consumer.seek(new TopicPartition(words[1], Integer.parseInt(words[2])), Long.parseLong(words[3]));
    }
    consumer.close();
  }

  private static void poll(KafkaConsumer<String, String> consumer) {
    var records = consumer.poll(Duration.ofSeconds(1));
    for (var record : records) {
      String value = record.value() == null ? "-" : record.value();
      System.out.println("processed " + value + " " + record.topic() + " " + record.partition() + " " + record.offset());
    }
    try {
      if (HABITS.contains("manual-commits") && !records.isEmpty()) consumer.commitSync();
    } catch (KafkaException error) {
      System.out.println("error " + error);
    }
  }
}
