import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Java's producer and consumer. traffic.ts describes the input and output. */
public class Clients {
  private static final String NAME = "java";

  public static void main(String[] args) throws Exception {
    new Thread(Clients::consume).start();
    var producer = new KafkaProducer<>(settings(), new StringSerializer(), new StringSerializer());
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(value -> {
      for (int partition : List.of(0, 1, 2)) {
        producer.send(new ProducerRecord<>(NAME, partition, null, value), (metadata, error) -> {
          if (error == null) report("acknowledged", partition + " " + value);
          else report("failed", error.getClass().getSimpleName());
        });
      }
    });
  }

  private static void consume() {
    var settings = settings();
    settings.put("group.id", NAME);
    settings.put("auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(NAME));
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) report("read", record.partition() + " " + record.value());
    }
  }

  private static void report(String kind, String text) {
    System.out.println(NAME + " " + kind + " " + text);
  }

  private static Properties settings() {
    var variables = System.getenv();
    var settings = new Properties();
    settings.put("bootstrap.servers", variables.get("BROKERS"));
    settings.put("auto.include.jmx.reporter", "false");
    if (variables.containsKey("TIMEOUT_MS")) settings.put("request.timeout.ms", variables.get("TIMEOUT_MS"));
    if (variables.containsKey("CA_FILE")) {
      settings.put("ssl.truststore.type", "PEM");
      settings.put("ssl.truststore.location", variables.get("CA_FILE"));
    }
    if (variables.containsKey("KEY_FILE")) {
      settings.put("security.protocol", "SSL");
      settings.put("ssl.keystore.type", "PEM");
      settings.put("ssl.keystore.location", variables.get("KEY_FILE"));
    }
    if (variables.containsKey("SASL_USER")) {
      settings.put("security.protocol", "SASL_SSL");
      settings.put("sasl.mechanism", "SCRAM-SHA-512");
      settings.put("sasl.jaas.config", String.format(
          "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";",
          variables.get("SASL_USER"), variables.get("SASL_PASSWORD")));
    }
    return settings;
  }
}
