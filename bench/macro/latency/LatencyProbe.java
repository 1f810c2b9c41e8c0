import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.apache.log4j.Level;
import org.apache.log4j.Logger;

/**
 * Sends and consumes records at a fixed rate, with new clients for each pair of lines of standard input:
 * BOOTSTRAP TOPIC PARTITIONS RECORDS_PER_SECOND starts, and prints an empty list.
 * `stop` waits for all records, and prints the ms from each one's scheduled send to its consumer, in the order of sending.
 */
class LatencyProbe {
    private static final byte[] VALUE = new byte[1000];

    private final Map<Integer, Float> latenciesMs = new TreeMap<>();
    private long beganNs;
    private long intervalNs;
    private volatile int sent;
    private volatile boolean isStopping;

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> ApplicationTurns.exitOn(error));
        // A warning for each retried batch would delay the producer.
        Logger.getLogger("org.apache.kafka").setLevel(Level.ERROR);
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) new LatencyProbe().run(line.split("\t"), input);
    }

    private void run(String[] words, BufferedReader input) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", words[0]);
        String topic = words[1];
        var producer = new KafkaProducer<>(settings, new IntegerSerializer(), new ByteArraySerializer());
        var consumer = new KafkaConsumer<>(settings, new IntegerDeserializer(), new ByteArrayDeserializer());
        var partitions = producer.partitionsFor(topic).stream().map(each -> new TopicPartition(topic, each.partition())).toList();
        consumer.assign(partitions);
        consumer.endOffsets(partitions).forEach(consumer::seek);
        intervalNs = 1_000_000_000L / Integer.parseInt(words[3]);
        beganNs = System.nanoTime();
        Thread sender = new Thread(() -> send(producer, topic, Integer.parseInt(words[2])));
        Thread receiver = new Thread(() -> receive(consumer, sender));
        sender.start();
        receiver.start();
        System.out.println("[]");
        input.readLine();
        isStopping = true;
        receiver.join(60_000);
        if (receiver.isAlive()) throw new IllegalStateException("received " + latenciesMs.size() + " of " + sent + " records");
        producer.close();
        consumer.close();
        System.out.println(latenciesMs.values());
    }

    private long sinceDueNs(int number) {
        return System.nanoTime() - beganNs - number * intervalNs;
    }

    private void send(KafkaProducer<Integer, byte[]> producer, String topic, int partitions) {
        for (; !isStopping || sinceDueNs(sent) > 0; sent++) {
            while (sinceDueNs(sent) < 0) LockSupport.parkNanos(-sinceDueNs(sent));
            var record = new ProducerRecord<>(topic, sent % partitions, sent, VALUE);
            producer.send(record, (metadata, error) -> ApplicationTurns.exitOn(error));
        }
    }

    private void receive(KafkaConsumer<Integer, byte[]> consumer, Thread sender) {
        while (sender.isAlive() || latenciesMs.size() < sent) {
            for (var record : consumer.poll(Duration.ofMillis(100))) {
                latenciesMs.putIfAbsent(record.key(), sinceDueNs(record.key()) / 1e6f);
            }
        }
    }
}
