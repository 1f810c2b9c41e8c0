import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Utils;

/**
 * Reads a topic of several servers in turn within one JVM, so that the consumer's own code is compiled before it is
 * measured. Arguments: the warm-up turns and the measured turns of each server, records, then of each server its address,
 * its topic and the file of the client's settings. Prints "server MB/s" for each measured turn.
 */
class ConsumerTurns {
    private static final int PASSES = 3;

    public static void main(String[] args) throws Exception {
        int warmUps = Integer.parseInt(args[0]);
        int turns = Integer.parseInt(args[1]);
        int records = Integer.parseInt(args[2]);
        int servers = (args.length - 3) / 3;
        for (int turn = 0; turn < warmUps + turns; turn++) {
            for (int i = 0; i < servers; i++) {
                int server = turn % 2 == 0 ? i : servers - 1 - i;
                int at = 3 + 3 * server;
                double throughput = run(args[at], args[at + 1], args[at + 2], records);
                if (turn >= warmUps) System.out.println(server + " " + throughput);
            }
        }
    }

    /** One turn; the throughput in MB/s. */
    private static double run(String server, String topic, String file, int records) throws Exception {
        Properties settings = Utils.loadProps(file);
        settings.put("bootstrap.servers", server);
        // As ConsumerPerformance has them.
        settings.put("receive.buffer.bytes", 2 * 1024 * 1024);
        settings.put("check.crcs", false);
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            List<TopicPartition> partitions =
                consumer.partitionsFor(topic).stream().map(each -> new TopicPartition(topic, each.partition())).toList();
            consumer.assign(partitions);
            long bytes = 0;
            long began = System.nanoTime();
            for (int pass = 0; pass < PASSES; pass++) {
                for (TopicPartition partition : partitions) consumer.seek(partition, 0);
                // A fetch at the end of the topic would wait half a second, and the next pass behind it.
                for (int read = 0; read < records * 0.8; ) {
                    var polled = consumer.poll(Duration.ofSeconds(60));
                    if (polled.isEmpty()) throw new IllegalStateException(server + " has sent nothing for a minute");
                    for (var record : polled) bytes += record.value().length;
                    read += polled.count();
                }
            }
            return bytes / 1048576.0 / ((System.nanoTime() - began) / 1e9);
        }
    }
}
