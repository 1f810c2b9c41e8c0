import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Repeats a call of Java's clients for each line of standard input: MILLISECONDS COUNT CALL BOOTSTRAP TOPIC...
 * It stops when both the time and the count are reached, and prints the number of calls and their seconds.
 * Later lines for the same call and topics reuse the clients.
 */
class RequestTurns {
    private static final int GROUPS = 8;
    private static final int TIMED_RECORDS = 120_000;

    private interface Call {
        void run() throws Exception;
    }

    public static void main(String[] args) throws Exception {
        Map<List<String>, List<Call>> prepared = new HashMap<>();
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            List<String> words = List.of(line.split("\t"));
            var calls = prepared.computeIfAbsent(words.subList(2, words.size()), RequestTurns::prepare);
            System.out.println(repeat(calls, Long.parseLong(words.get(0)), Long.parseLong(words.get(1))));
        }
    }

    /** Each call has a thread of its own. */
    private static List<Number> repeat(List<Call> calls, long ms, long minCount) throws Exception {
        long began = System.nanoTime();
        AtomicLong count = new AtomicLong();
        List<Thread> threads = calls.stream().map(call -> new Thread(() -> {
            try {
                do {
                    call.run();
                    count.incrementAndGet();
                } while (System.nanoTime() - began < ms * 1_000_000 || count.get() < minCount);
            } catch (Exception error) {
                ApplicationTurns.exitOn(error);
            }
        })).toList();
        threads.forEach(Thread::start);
        for (Thread thread : threads) thread.join();
        return List.of(count.get(), (System.nanoTime() - began) / 1e9);
    }

    private static List<Call> prepare(List<String> words) {
        Properties settings = new Properties();
        settings.put("bootstrap.servers", words.get(1));
        List<String> topics = words.subList(2, words.size());
        var consumer = consumer(settings);
        List<TopicPartition> partitions = topics.stream()
            .flatMap(topic -> consumer.partitionsFor(topic).stream())
            .map(each -> new TopicPartition(each.topic(), each.partition()))
            .toList();
        // Without an assignment, the consumer would request metadata for each call.
        consumer.assign(partitions);
        consumer.endOffsets(partitions);
        return switch (words.get(0)) {
            case "endOffsets" -> List.of(() -> consumer.endOffsets(partitions));
            case "offsetsForTimes" -> List.of(offsetsForTimes(settings, consumer, partitions));
            case "commitSync" -> commits(settings, partitions);
            case "describeTopics" -> {
                Admin admin = Admin.create(settings);
                yield List.of(() -> admin.describeTopics(topics).allTopicNames().get());
            }
            case "alterConfigs" -> List.of(alterConfigs(settings, topics.get(0)));
            case "transaction" -> List.of(transaction(settings, partitions));
            default -> throw new IllegalArgumentException(words.get(0));
        };
    }

    private static Call offsetsForTimes(Properties settings, KafkaConsumer<?, ?> consumer, List<TopicPartition> partitions) {
        long first = System.currentTimeMillis() - TIMED_RECORDS;
        settings.put("linger.ms", "100");
        try (var producer = ApplicationTurns.producer(settings)) {
            for (int i = 0; i < TIMED_RECORDS; i++) {
                var record = order(partitions.get(i % partitions.size()), i, first + i);
                producer.send(record, (metadata, error) -> ApplicationTurns.exitOn(error));
            }
        }
        return () -> {
            long time = first + ThreadLocalRandom.current().nextInt(TIMED_RECORDS - partitions.size());
            for (var found : consumer.offsetsForTimes(each(partitions, time)).values()) {
                if (found.timestamp() < time || found.timestamp() >= time + partitions.size())
                    throw new IllegalStateException(found + " is not the first record from " + time);
            }
        };
    }

    private static List<Call> commits(Properties settings, List<TopicPartition> partitions) {
        List<Call> calls = new ArrayList<>();
        settings.put("enable.auto.commit", "false");
        for (int group = 0; group < GROUPS; group++) {
            settings.put("group.id", "commits-" + group);
            var consumer = consumer(settings);
            consumer.assign(partitions);
            AtomicLong offset = new AtomicLong();
            calls.add(() -> consumer.commitSync(each(partitions, new OffsetAndMetadata(offset.incrementAndGet()))));
        }
        return calls;
    }

    private static Call alterConfigs(Properties settings, String topic) {
        Admin admin = Admin.create(settings);
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        AtomicLong retentionMs = new AtomicLong(86_400_000);
        return () -> {
            var entry = new ConfigEntry("retention.ms", String.valueOf(retentionMs.incrementAndGet()));
            admin.incrementalAlterConfigs(Map.of(resource, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET)))).all().get();
        };
    }

    private static Call transaction(Properties settings, List<TopicPartition> partitions) {
        settings.put("transactional.id", partitions.get(0).topic());
        var producer = ApplicationTurns.producer(settings);
        producer.initTransactions();
        return () -> {
            producer.beginTransaction();
            for (var partition : partitions) producer.send(order(partition, partition.partition(), null));
            producer.commitTransaction();
        };
    }

    private static ProducerRecord<String, byte[]> order(TopicPartition partition, int number, Long timestamp) {
        var order = ApplicationTurns.order(partition.topic(), number);
        return new ProducerRecord<>(order.topic(), partition.partition(), timestamp, order.key(), order.value());
    }

    private static <T> Map<TopicPartition, T> each(List<TopicPartition> partitions, T value) {
        return partitions.stream().collect(Collectors.toMap(Function.identity(), partition -> value));
    }

    private static KafkaConsumer<byte[], byte[]> consumer(Properties settings) {
        return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }
}
