import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The Java producer of the latency benchmark. producers.ts describes its input and output. */
public class JavaProducer {
  private final KafkaProducer<byte[], byte[]> producer;
  private final String topic;
  private final int partitions;

  public static void main(String[] args) throws InterruptedException {
    Map<List<String>, JavaProducer> clients = new HashMap<>();
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      List<String> words = Arrays.asList(input.nextLine().split(" "));
      int[] numbers = words.stream().skip(1).mapToInt(Integer::parseInt).toArray();
      JavaProducer client = clients.computeIfAbsent(
          words.subList(0, 4), key -> new JavaProducer(args[0], key.get(0), numbers[0], numbers[1], numbers[2]));
      System.out.println(client.run(numbers[3], numbers[4], numbers[5], numbers[6]));
    }
  }

  private JavaProducer(String address, String topic, int partitions, int lingerMs, int batchBytes) {
    this.topic = topic;
    this.partitions = partitions;
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", address, "linger.ms", lingerMs));
    if (batchBytes > 0) settings.put("batch.size", batchBytes);
    producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    for (int partition = 0; partition < partitions; partition++) {
      producer.send(new ProducerRecord<>(topic, partition, null, new byte[0]));
    }
    producer.flush();
  }

  private String run(int recordBytes, int perSecond, int inFlight, int durationMs) throws InterruptedException {
    Random random = new Random();
    byte[] value = new byte[recordBytes];
    random.nextBytes(value);
    StringBuffer latencies = new StringBuffer();
    int limit = inFlight > 0 ? inFlight : Integer.MAX_VALUE;
    Semaphore room = new Semaphore(limit);
    long started = System.nanoTime();
    for (long sent = 0; ; sent++) {
      room.acquire();
      long due = perSecond > 0 ? started + sent * 1_000_000_000L / perSecond : System.nanoTime();
      if (due - started >= durationMs * 1_000_000L) break;
      // All producers sleep in steps of a millisecond, the resolution of the other two.
      while (System.nanoTime() < due) LockSupport.parkNanos(1_000_000);
      producer.send(new ProducerRecord<>(topic, random.nextInt(partitions), null, value), (metadata, error) -> {
        if (error != null) {
          error.printStackTrace();
          System.exit(1);
        }
        latencies.append((System.nanoTime() - due) / 1000).append(' ');
        room.release();
      });
    }
    room.acquire(limit - 1);
    return latencies.toString().trim();
  }
}
