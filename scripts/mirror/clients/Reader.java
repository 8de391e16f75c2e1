import java.io.FileReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** `Reader SETTINGS TOPIC...`: prints values as a member of a group. A line of input makes it commit and exit. */
public final class Reader {
    public static void main(String[] args) throws Exception {
        var settings = new Properties();
        try (var file = new FileReader(args[0])) {
            settings.load(file);
        }
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args).subList(1, args.length));
            var processed = new HashMap<TopicPartition, OffsetAndMetadata>();
            while (System.in.available() == 0) {
                var records = PositionRace.poll(consumer, Duration.ofMillis(200), processed);
                for (var record : records) System.out.println(record.value());
                processed.putAll(records.nextOffsets());
            }
            consumer.commitSync();
        }
    }
}
