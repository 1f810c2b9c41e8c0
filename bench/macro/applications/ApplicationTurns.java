import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.Random;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs a command with a new client for each line of standard input:
 * await|produce|deliver|send|transact TOPIC COUNT KEY=VALUE...
 * `await` prints the number of partitions, once all have a leader. `produce` sends keyed JSON, and prints the
 * uncompressed MB of the values and the seconds including the producer's start and close. `deliver` does the
 * same while six consumers share the partitions, and its seconds end when they have all records.
 * `send` awaits each record, and `transact` commits transactions. Both print COUNT and the seconds without the start.
 */
class ApplicationTurns {
    /** Far more than a batch holds, so that no batch has a value twice. */
    private static final byte[][] ORDERS = orders(4096);
    private static final int CONSUMERS = 6;
    private static final int RECORDS_PER_TRANSACTION = 20;

    public static void main(String[] args) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            String[] words = line.split("\t");
            Properties settings = new Properties();
            for (String setting : List.of(words).subList(3, words.length)) {
                String[] parts = setting.split("=", 2);
                settings.put(parts[0], parts[1]);
            }
            System.out.println(switch (words[0]) {
                case "await" -> awaitLeaders(settings, words[1]);
                case "produce" -> produce(settings, words[1], Integer.parseInt(words[2]));
                case "deliver" -> deliver(settings, words[1], Integer.parseInt(words[2]));
                case "send" -> sendEach(settings, words[1], Integer.parseInt(words[2]));
                case "transact" -> transact(settings, words[1], Integer.parseInt(words[2]));
                default -> throw new IllegalArgumentException(line);
            });
        }
    }

    /**
     * Apache Kafka 4.3 names a leader before it accepts records. If it rejects a producer's first batch and
     * accepts the second, the first is retried as out of order until it expires.
     */
    private static int awaitLeaders(Properties settings, String topic) {
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            var partitions = consumer.partitionsFor(topic).stream().map(each -> new TopicPartition(topic, each.partition()));
            return consumer.endOffsets(partitions.toList()).size();
        }
    }

    private static List<Number> produce(Properties settings, String topic, int records) {
        long began = System.nanoTime();
        long bytes = 0;
        try (var producer = producer(settings)) {
            for (int i = 0; i < records; i++) {
                var record = order(topic, i);
                bytes += record.value().length;
                producer.send(record, (metadata, error) -> exitOn(error));
            }
        }
        return List.of(bytes / 1e6, (System.nanoTime() - began) / 1e9);
    }

    private static List<Number> deliver(Properties settings, String topic, int records) throws InterruptedException {
        var unread = new CountDownLatch(records);
        List<Thread> threads = new ArrayList<>();
        for (int member = 0; member < CONSUMERS; member++) threads.add(startConsumer(settings, topic, member, unread));
        long began = System.nanoTime();
        Number megabytes = produce(settings, topic, records).get(0);
        if (!unread.await(1, TimeUnit.MINUTES)) exitOn(new IllegalStateException(unread.getCount() + " records were not read"));
        double seconds = (System.nanoTime() - began) / 1e9;
        for (Thread thread : threads) thread.join();
        return List.of(megabytes, seconds);
    }

    private static List<Number> sendEach(Properties settings, String topic, int records) throws Exception {
        try (var producer = producer(settings)) {
            // The first record opens the connection.
            producer.send(order(topic, 0)).get();
            long began = System.nanoTime();
            for (int i = 0; i < records; i++) producer.send(order(topic, i)).get();
            return List.of(records, (System.nanoTime() - began) / 1e9);
        }
    }

    private static List<Number> transact(Properties settings, String topic, int transactions) {
        settings.put("transactional.id", UUID.randomUUID().toString());
        try (var producer = producer(settings)) {
            producer.initTransactions();
            producer.partitionsFor(topic);
            long began = System.nanoTime();
            for (int i = 0; i < transactions; i++) {
                producer.beginTransaction();
                for (int at = 0; at < RECORDS_PER_TRANSACTION; at++) producer.send(order(topic, i * RECORDS_PER_TRANSACTION + at));
                producer.commitTransaction();
            }
            return List.of(transactions, (System.nanoTime() - began) / 1e9);
        }
    }

    /** Returns once the consumer is at the end of its partitions. */
    private static Thread startConsumer(Properties settings, String topic, int member, CountDownLatch unread) {
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        var partitions = consumer.partitionsFor(topic).stream()
            .filter(each -> each.partition() % CONSUMERS == member)
            .map(each -> new TopicPartition(topic, each.partition()))
            .toList();
        consumer.assign(partitions);
        consumer.endOffsets(partitions).forEach(consumer::seek);
        Thread thread = new Thread(() -> {
            while (unread.getCount() > 0) consumer.poll(Duration.ofMillis(20)).forEach(record -> unread.countDown());
            consumer.close(Duration.ZERO);
        });
        thread.setUncaughtExceptionHandler((failed, error) -> exitOn(error));
        thread.start();
        return thread;
    }

    static KafkaProducer<String, byte[]> producer(Properties settings) {
        return new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer());
    }

    /** A record of about 400 bytes, with a key of its own. */
    static ProducerRecord<String, byte[]> order(String topic, int number) {
        return new ProducerRecord<>(topic, "customer-" + number, ORDERS[number % ORDERS.length]);
    }

    static void exitOn(Throwable error) {
        if (error == null) return;
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    private static byte[][] orders(int count) {
        Random random = new Random(2);
        byte[][] orders = new byte[count][];
        for (int i = 0; i < count; i++) {
            UUID id = new UUID(random.nextLong(), random.nextLong());
            StringJoiner items = new StringJoiner(",");
            for (int item = 0; item < 4; item++) {
                items.add("{\"sku\":\"SKU-%s\",\"quantity\":%s,\"cents\":%s,\"currency\":\"EUR\",\"gift\":false}"
                    .formatted(random.nextInt(5000), random.nextInt(9), random.nextInt(20_000)));
            }
            orders[i] = "{\"id\":\"%s\",\"type\":\"order.created\",\"at\":%s,\"lines\":[%s]}"
                .formatted(id, 1_700_000_000_000L + i * 37L, items)
                .getBytes(StandardCharsets.UTF_8);
        }
        return orders;
    }
}
