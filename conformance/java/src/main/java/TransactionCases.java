import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.ProducerFencedException;

/** What consumers of both isolation levels see of transactions that are committed, aborted, open, fenced and late. */
final class TransactionCases {
    private static final int PARTITIONS = 3;
    /** How many records a program has to copy from each partition. */
    private static final int EACH = 40;
    private static final int HASTY_ROUNDS = 10;
    private static final String COMMITTED = "read_committed";
    private static final String UNCOMMITTED = "read_uncommitted";

    static final Map<String, Scenario.Case> ALL = Map.of(
        "transaction-isolation", TransactionCases::isolation,
        "transaction-fencing", TransactionCases::fencing,
        "transaction-offsets", TransactionCases::offsets,
        "transaction-timeout", TransactionCases::timeout,
        "kill-9-transaction", TransactionCases::kill);

    /** A producer that has fenced all others of the case's transactional id. */
    private static KafkaProducer<byte[], byte[]> start(Scenario scenario, Object... settings) {
        var all = new Object[settings.length + 2];
        System.arraycopy(settings, 0, all, 2, settings.length);
        all[0] = "transactional.id";
        all[1] = scenario.name("id");
        var producer = Clients.producer(scenario, all);
        producer.initTransactions();
        return producer;
    }

    /** Begins a transaction with one record for each partition, and returns when all are in the logs. */
    private static void begin(KafkaProducer<byte[], byte[]> producer, String topic, int partitions, String value) throws Exception {
        producer.beginTransaction();
        var sent = IntStream.range(0, partitions)
            .mapToObj(partition -> producer.send(new ProducerRecord<>(topic, partition, null, Row.bytes(value))))
            .toList();
        producer.flush();
        for (var each : sent) each.get();
    }

    /** By partition: the values up to the end that this isolation level has. */
    private static Map<Integer, List<String>> read(Scenario scenario, String topic, int partitions, String isolation) throws Exception {
        var values = everywhere(partitions);
        for (var record : Clients.readAll(scenario, topic, partitions, "isolation.level", isolation)) {
            values.merge(record.partition(), List.of(text(record)), TransactionCases::concat);
        }
        return values;
    }

    private static List<String> concat(List<String> some, List<String> more) {
        return Stream.concat(some.stream(), more.stream()).toList();
    }

    private static String text(ConsumerRecord<byte[], byte[]> record) {
        return new String(record.value(), StandardCharsets.UTF_8);
    }

    private static Map<Integer, List<String>> everywhere(int partitions, String... values) {
        var all = new HashMap<Integer, List<String>>();
        for (int partition = 0; partition < partitions; partition++) all.put(partition, List.of(values));
        return all;
    }

    private static void isolation(Scenario scenario) throws Exception {
        var topic = scenario.name("topic");
        Clients.createTopic(scenario, topic, PARTITIONS);
        try (var producer = start(scenario)) {
            begin(producer, topic, PARTITIONS, "first");
            producer.commitTransaction();
            begin(producer, topic, PARTITIONS, "aborted");
            producer.abortTransaction();
            begin(producer, topic, PARTITIONS, "second");
            producer.commitTransaction();
            begin(producer, topic, PARTITIONS, "open");
            Scenario.equal("committed records", read(scenario, topic, PARTITIONS, COMMITTED), everywhere(PARTITIONS, "first", "second"));
            Scenario.equal("all records", read(scenario, topic, PARTITIONS, UNCOMMITTED),
                everywhere(PARTITIONS, "first", "aborted", "second", "open"));
            producer.commitTransaction();
        }
        Scenario.until("the last transaction is seen", () ->
            read(scenario, topic, PARTITIONS, COMMITTED).equals(everywhere(PARTITIONS, "first", "second", "open")));
        abortAtOnce(scenario);
    }

    /** Aborts transactions before their records are sent, while the markers of the one before are being written. */
    private static void abortAtOnce(Scenario scenario) throws Exception {
        var topic = scenario.name("hasty");
        Clients.createTopic(scenario, topic, 1);
        try (var producer = start(scenario, "linger.ms", "10000")) {
            for (int round = 0; round < HASTY_ROUNDS; round++) {
                begin(producer, topic, 1, "kept");
                producer.commitTransaction();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(topic, 0, null, Row.bytes("never sent")));
                producer.abortTransaction();
            }
        }
        Scenario.until("the committed records are seen alone", () ->
            read(scenario, topic, 1, COMMITTED).equals(Map.of(0, Collections.nCopies(HASTY_ROUNDS, "kept"))));
    }

    private static void fencing(Scenario scenario) throws Exception {
        var topic = scenario.name("topic");
        Clients.createTopic(scenario, topic, PARTITIONS);
        try (var old = start(scenario)) {
            begin(old, topic, PARTITIONS, "of the old");
            try (var producer = start(scenario)) {
                Scenario.refused(ProducerFencedException.class, "committing as the old producer", () -> {
                    old.commitTransaction();
                    return null;
                });
                begin(producer, topic, PARTITIONS, "of the new");
                producer.commitTransaction();
            }
        }
        Scenario.until("the new producer's records are seen alone", () ->
            read(scenario, topic, PARTITIONS, COMMITTED).equals(everywhere(PARTITIONS, "of the new")));
    }

    /** Creates the topics of a program that copies one to the other, and fills the first. */
    private static void prepareCopy(Scenario scenario) throws Exception {
        Clients.createTopic(scenario, scenario.name("input"), PARTITIONS);
        Clients.createTopic(scenario, scenario.name("output"), PARTITIONS);
        try (var producer = Clients.producer(scenario)) {
            for (int index = 0; index < EACH; index++) {
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    producer.send(new ProducerRecord<>(scenario.name("input"), partition, null, Row.bytes("" + index)));
                }
            }
        }
    }

    /** Every input came out once, and the group's offsets are after the last. */
    private static void assertCopied(Scenario scenario) throws Exception {
        var expected = everywhere(PARTITIONS, IntStream.range(0, EACH).mapToObj(String::valueOf).toArray(String[]::new));
        Scenario.until("the last transaction is seen", () ->
            read(scenario, scenario.name("output"), PARTITIONS, COMMITTED).equals(expected));
        try (var admin = Clients.admin(scenario)) {
            var offsets = new HashMap<Integer, Long>();
            admin.listConsumerGroupOffsets(scenario.name("group")).partitionsToOffsetAndMetadata().get()
                .forEach((partition, offset) -> offsets.put(partition.partition(), offset.offset()));
            Scenario.equal("the group's offsets", offsets, Map.of(0, (long) EACH, 1, (long) EACH, 2, (long) EACH));
        }
    }

    /** Every input comes out once, though a transaction is aborted and the group's member changes. */
    private static void offsets(Scenario scenario) throws Exception {
        prepareCopy(scenario);
        try (var producer = start(scenario)) {
            ConsumerGroupMetadata left;
            try (var consumer = member(scenario)) {
                copy(scenario, consumer, producer);
                producer.abortTransaction();
                left = consumer.groupMetadata();
            }
            producer.beginTransaction();
            var offset = Map.of(new TopicPartition(scenario.name("input"), 0), new OffsetAndMetadata(EACH));
            Scenario.refused(CommitFailedException.class, "offsets of a member that left", () -> {
                producer.sendOffsetsToTransaction(offset, left);
                return null;
            });
            producer.abortTransaction();
            for (int done = 0; done < EACH * PARTITIONS;) {
                try (var consumer = member(scenario)) {
                    done += copy(scenario, consumer, producer);
                    producer.commitTransaction();
                }
            }
        }
        assertCopied(scenario);
    }

    /** The node is killed in the middle of a transaction, and again when another has just been committed. */
    private static void kill(Scenario scenario) throws Exception {
        prepareCopy(scenario);
        try (var producer = start(scenario); var consumer = member(scenario)) {
            int done = copy(scenario, consumer, producer);
            scenario.restartNode();
            producer.commitTransaction();
            done += copy(scenario, consumer, producer);
            producer.commitTransaction();
            scenario.restartNode();
            while (done < EACH * PARTITIONS) {
                done += copy(scenario, consumer, producer);
                producer.commitTransaction();
            }
        }
        assertCopied(scenario);
    }

    private static KafkaConsumer<byte[], byte[]> member(Scenario scenario) {
        var consumer = Clients.consumer(scenario, "group.id", scenario.name("group"), "isolation.level", COMMITTED,
            "max.poll.records", "50");
        consumer.subscribe(List.of(scenario.name("input")));
        return consumer;
    }

    /** Begins a transaction with the next records and the offsets after them. Returns how many they are. */
    private static int copy(
        Scenario scenario, KafkaConsumer<byte[], byte[]> consumer, KafkaProducer<byte[], byte[]> producer) throws Exception {
        var records = new ArrayList<ConsumerRecord<byte[], byte[]>>();
        Scenario.until("records come", () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            return !records.isEmpty();
        });
        producer.beginTransaction();
        var next = new HashMap<TopicPartition, OffsetAndMetadata>();
        for (var record : records) {
            producer.send(new ProducerRecord<>(scenario.name("output"), record.partition(), null, record.value()));
            next.put(new TopicPartition(record.topic(), record.partition()), new OffsetAndMetadata(record.offset() + 1));
        }
        producer.sendOffsetsToTransaction(next, consumer.groupMetadata());
        return records.size();
    }

    /** A transaction that is open for too long is aborted: what follows it is read, and it can't be committed. */
    private static void timeout(Scenario scenario) throws Exception {
        var topic = scenario.name("topic");
        Clients.createTopic(scenario, topic, 1);
        try (var slow = start(scenario, "transaction.timeout.ms", "1000"); var other = Clients.producer(scenario)) {
            begin(slow, topic, 1, "late");
            other.send(new ProducerRecord<>(topic, Row.bytes("after"))).get();
            Scenario.until("the record after it is read", () -> read(scenario, topic, 1, COMMITTED).equals(everywhere(1, "after")));
            Scenario.refused(InvalidTxnStateException.class, "a commit that is too late", () -> {
                slow.commitTransaction();
                return null;
            });
        }
        try (var producer = start(scenario)) {
            begin(producer, topic, 1, "again");
            producer.commitTransaction();
        }
        Scenario.until("a new transaction is seen", () -> read(scenario, topic, 1, COMMITTED).equals(everywhere(1, "after", "again")));
    }

    private TransactionCases() {}
}
