import java.io.FileInputStream;
import java.util.Arrays;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Joined;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;

/**
 * An instance of a Kafka Streams application, in a process of its own so that it can be killed: `StreamsWorker SETTINGS
 * TEXTS NAMES COUNTS JOINED`. It counts the words of texts, and joins each text with the name that belongs to its key.
 */
public final class StreamsWorker {
    public static void main(String[] args) throws Exception {
        var settings = new Properties();
        try (var file = new FileInputStream(args[0])) {
            settings.load(file);
        }
        var streams = new KafkaStreams(topology(args[1], args[2], args[3], args[4]), settings);
        var ended = new CountDownLatch(1);
        streams.setStateListener((state, before) -> {
            if (state.hasCompletedShutdown()) ended.countDown();
        });
        streams.setUncaughtExceptionHandler(failure -> PositionRace.caused(failure)
            ? StreamThreadExceptionResponse.REPLACE_THREAD
            : StreamThreadExceptionResponse.SHUTDOWN_CLIENT);
        streams.start();
        // The end of the input asks for an orderly end.
        new Thread(() -> {
            try {
                while (System.in.read() >= 0);
            } catch (Exception unreadable) {
                unreadable.printStackTrace();
            }
            streams.close();
        }).start();
        ended.await();
        System.exit(streams.state() == KafkaStreams.State.ERROR ? 1 : 0);
    }

    private static Topology topology(String texts, String names, String counts, String joined) {
        var builder = new StreamsBuilder();
        var strings = Consumed.with(Serdes.String(), Serdes.String());
        var stream = builder.stream(texts, strings);
        var grouped = Grouped.with("words", Serdes.String(), Serdes.String());
        stream.flatMapValues(text -> Arrays.asList(text.split(" ")))
            .groupBy((key, word) -> word, grouped)
            .count(Materialized.as("counts"))
            .toStream()
            .to(counts, Produced.with(Serdes.String(), Serdes.Long()));
        stream.join(
            builder.table(names, strings, Materialized.as("names")),
            (text, name) -> name + ": " + text,
            Joined.with(Serdes.String(), Serdes.String(), Serdes.String())
        ).to(joined, Produced.with(Serdes.String(), Serdes.String()));
        return builder.build();
    }

    private StreamsWorker() {}
}
