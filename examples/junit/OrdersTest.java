import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(StreamkeeperExtension.class)
class OrdersTest {
  @Test
  void aGroupReadsAnOrder(StreamkeeperExtension.Servers servers) throws Exception {
    String address = servers.get("bootstrapServers");
    Map<String, Object> settings = Map.of("bootstrap.servers", address);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", "two apples")).get();
    }

    settings = Map.of("bootstrap.servers", address, "group.id", "billing", "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      List<String> values = new ArrayList<>();
      consumer.poll(Duration.ofSeconds(30)).forEach(record -> values.add(record.value()));
      assertEquals(List.of("two apples"), values);
    }
  }
}
