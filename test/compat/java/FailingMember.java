import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A share consumer that releases the record "poison" and accepts all others: FailingMember BOOTSTRAP GROUP TOPIC GATE.
 * At the third delivery it holds the record until the file GATE exists. Prints what the broker has confirmed.
 */
public class FailingMember {
    public static void main(String[] args) throws Exception {
        Properties settings = new Properties();
        settings.put("bootstrap.servers", args[0]);
        settings.put("group.id", args[1]);
        settings.put("share.acknowledgement.mode", "explicit");
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(args[2]));
        while (true) {
            var records = consumer.poll(Duration.ofMillis(500));
            StringBuilder lines = new StringBuilder();
            for (var record : records) {
                boolean fails = record.value().equals("poison");
                short delivery = record.deliveryCount().orElseThrow();
                if (fails && delivery == 3) {
                    System.out.println("holding");
                    while (!Files.exists(Path.of(args[3]))) Thread.sleep(50);
                }
                consumer.acknowledge(record, fails ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT);
                lines.append(fails ? "released " : "accepted ").append(record.value()).append(' ').append(delivery).append('\n');
            }
            var results = consumer.commitSync();
            boolean isConfirmed = !results.isEmpty() && results.values().stream().allMatch(error -> error.isEmpty());
            if (isConfirmed) System.out.print(lines);
            System.out.flush();
        }
    }
}
