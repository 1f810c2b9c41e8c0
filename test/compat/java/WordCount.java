import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

/**
 * Kafka Streams counts the words of NAME-in exactly once, over a repartition topic and a changelog, and writes every count on its
 * way to NAME-out. It ends when a thread fails. usage: WordCount BOOTSTRAP NAME STATE_DIRECTORY
 */
public final class WordCount {
  public static void main(String[] args) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(args[1] + "-in", Consumed.with(Serdes.String(), Serdes.String()))
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
        .count(Materialized.with(Serdes.String(), Serdes.Long()))
        .toStream().mapValues(count -> count.toString()).to(args[1] + "-out", Produced.with(Serdes.String(), Serdes.String()));
    Properties config = new Properties();
    config.putAll(Map.of("application.id", args[1], "bootstrap.servers", args[0], "state.dir", args[2], "processing.guarantee", "exactly_once_v2",
        "commit.interval.ms", 300, "replication.factor", 3, "statestore.cache.max.bytes", 0, "consumer.session.timeout.ms", 6000,
        "consumer.heartbeat.interval.ms", 1000));
    KafkaStreams streams = new KafkaStreams(builder.build(), config);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
      return null;
    });
    streams.start();
  }
}
