import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * A fault of Java's consumer 4.4.0 in the consumer and streams protocols, with any broker. Its network thread may start to
 * validate a position for a new leader epoch while poll() advances that position. poll() then throws, and drops the
 * records that it had collected from other partitions, whose positions have advanced.
 */
public final class PositionRace {
    private static final String MESSAGE = "Cannot set a new position without a valid current position";

    static boolean caused(Throwable thrown) {
        for (var at = thrown; at != null; at = at.getCause()) {
            if (at instanceof IllegalStateException && MESSAGE.equals(at.getMessage())) return true;
        }
        return false;
    }

    /**
     * Polls; after the race it returns nothing, and the next poll has the dropped records.
     *
     * @param processed the next offsets of at least the partitions that are processed further than they are committed
     */
    public static <K, V> ConsumerRecords<K, V> poll(
        Consumer<K, V> consumer, Duration timeout, Map<TopicPartition, OffsetAndMetadata> processed) {
        try {
            return consumer.poll(timeout);
        } catch (IllegalStateException thrown) {
            if (!caused(thrown)) throw thrown;
            System.err.println("back to the processed offsets after " + thrown);
            seekBack(consumer, processed);
            return ConsumerRecords.empty();
        }
    }

    private static void seekBack(Consumer<?, ?> consumer, Map<TopicPartition, OffsetAndMetadata> processed) {
        var owned = consumer.assignment();
        var committed = consumer.committed(owned);
        for (var partition : owned) {
            var next = processed.getOrDefault(partition, committed.get(partition));
            if (next == null) consumer.seekToBeginning(List.of(partition));
            else consumer.seek(partition, next);
        }
    }

    private PositionRace() {}
}
