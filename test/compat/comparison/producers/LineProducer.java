import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Java's producer. producer-process.ts describes the input and output.
 *
 * <p>usage: LineProducer BOOTSTRAP TOPIC CODEC
 */
public class LineProducer {
  public static void main(String[] args) throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", args[0], "compression.type", args[2], "batch.size", 500_000, "linger.ms", 1000);
    var input = new BufferedReader(new InputStreamReader(System.in));
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        for (String value : line.split(" ")) {
          producer.send(new ProducerRecord<>(args[1], value), (metadata, error) -> {
            if (error != null) System.out.println(value + " " + error.getClass().getSimpleName());
          });
        }
        producer.flush();
        System.out.println("done");
      }
    }
  }
}
