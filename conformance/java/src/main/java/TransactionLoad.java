import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Transactions of some producers at once, and how soon a read_committed consumer has each: `TransactionLoad BOOTSTRAP TOPIC
 * PARTITIONS TRANSACTIONS`. Each transaction has 100 records of 200 bytes, spread over all partitions. Prints
 * `N transactions/s, p50 N ms, p99 N ms`.
 */
public final class TransactionLoad {
    private static final int PRODUCERS = 4;
    private static final int RECORDS = 100;
    private static final int RECORD_BYTES = 200;
    private static final int PATIENCE_SECONDS = 60;

    public static void main(String[] args) throws Exception {
        String bootstrap = args[0];
        String topic = args[1];
        int partitions = Integer.parseInt(args[2]);
        int each = Integer.parseInt(args[3]) / PRODUCERS;
        var threads = Executors.newFixedThreadPool(PRODUCERS, work -> {
            var thread = new Thread(work);
            // The program ends if the main thread fails.
            thread.setDaemon(true);
            return thread;
        });
        try (var consumer = new KafkaConsumer<>(Map.<String, Object>of("bootstrap.servers", bootstrap,
            "isolation.level", "read_committed"), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            var all = consumer.partitionsFor(topic).stream()
                .map(found -> new TopicPartition(topic, found.partition())).toList();
            consumer.assign(all);
            consumer.seekToEnd(all);
            all.forEach(consumer::position);
            long started = System.nanoTime();
            List<Callable<Long>> work = Collections.nCopies(PRODUCERS, null).stream()
                .<Callable<Long>>map(any -> () -> produce(bootstrap, topic, partitions, each)).toList();
            var finished = work.stream().map(threads::submit).toList();
            var latencies = read(consumer, each * PRODUCERS * RECORDS, finished);
            long ended = started;
            for (var thread : finished) ended = Math.max(ended, thread.get());
            Collections.sort(latencies);
            System.out.printf("%.1f transactions/s, p50 %.2f ms, p99 %.2f ms%n", each * PRODUCERS / ((ended - started) / 1e9),
                latencies.get(latencies.size() / 2) / 1e6, latencies.get(latencies.size() * 99 / 100) / 1e6);
        }
    }

    /** Returns when the last transaction was committed. */
    private static long produce(String bootstrap, String topic, int partitions, int transactions) {
        var settings = Map.<String, Object>of("bootstrap.servers", bootstrap, "linger.ms", "0",
            "transactional.id", "load-" + System.nanoTime() + "-" + Thread.currentThread().getId());
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            for (int done = 0; done < transactions; done++) {
                var value = ByteBuffer.allocate(RECORD_BYTES).putLong(System.nanoTime()).array();
                producer.beginTransaction();
                for (int index = 0; index < RECORDS; index++) {
                    producer.send(new ProducerRecord<>(topic, index % partitions, null, value));
                }
                // Without this, a sender thread that gets no CPU for a moment may send the commit before the records.
                producer.flush();
                producer.commitTransaction();
            }
            return System.nanoTime();
        }
    }

    /** Returns the nanoseconds from each transaction's beginning to each of its records. */
    private static List<Long> read(KafkaConsumer<byte[], byte[]> consumer, int records, List<Future<Long>> producers) throws Exception {
        var latencies = new ArrayList<Long>(records);
        long last = System.nanoTime();
        while (latencies.size() < records) {
            for (var record : consumer.poll(Duration.ofMillis(100))) {
                last = System.nanoTime();
                latencies.add(last - ByteBuffer.wrap(record.value()).getLong());
            }
            // Throws the error of a producer that has failed.
            for (var producer : producers) if (producer.isDone()) producer.get();
            if (System.nanoTime() - last > PATIENCE_SECONDS * 1_000_000_000L) {
                throw new IllegalStateException("only " + latencies.size() + " of " + records + " records came");
            }
        }
        return latencies;
    }

    private TransactionLoad() {}
}
