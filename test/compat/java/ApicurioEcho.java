import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.apicurio.registry.serde.avro.AvroKafkaDeserializer;
import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import io.apicurio.registry.serde.jsonschema.JsonSchemaKafkaDeserializer;
import io.apicurio.registry.serde.jsonschema.JsonSchemaKafkaSerializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaDeserializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaSerializer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Takes brokers and a registry's URL. Reads the topics AVRO, PROTOBUF and JSON by Apicurio's deserializers, prints each
 * value, and writes it to TOPIC-echo by Apicurio's serializers, which register the schemas as they see them.
 */
public class ApicurioEcho {
  public static void main(String[] args) throws Exception {
    echo(args, "AVRO", AvroKafkaDeserializer.class, AvroKafkaSerializer.class);
    echo(args, "PROTOBUF", ProtobufKafkaDeserializer.class, ProtobufKafkaSerializer.class);
    echo(args, "JSON", JsonSchemaKafkaDeserializer.class, JsonSchemaKafkaSerializer.class);
    // The threads of the registry's client stay.
    System.exit(0);
  }

  static void echo(String[] args, String topic, Class<?> deserializer, Class<?> serializer) throws Exception {
    Map<String, Object> config = new HashMap<>();
    config.put("bootstrap.servers", args[0]);
    config.put("key.deserializer", StringDeserializer.class);
    config.put("value.deserializer", deserializer);
    config.put("key.serializer", StringSerializer.class);
    config.put("value.serializer", serializer);
    config.put("apicurio.registry.url", args[1]);
    // Confluent's format: message indexes in the place of Apicurio's reference to the type.
    config.put("apicurio.registry.serde.read-indexes", true);
    config.put("apicurio.registry.serde.send-indexes", true);
    config.put("apicurio.registry.serde.read-type-ref", false);
    config.put("apicurio.registry.serde.send-type-ref", false);
    if (topic.equals("PROTOBUF")) config.put("apicurio.registry.deserializer.value.return-class", DynamicMessage.class);
    Map<String, Object> writing = new HashMap<>(config);
    if (topic.equals("JSON")) {
      // No schema can be told from such a value.
      writing.put("apicurio.registry.artifact.artifact-id", "JSON-value");
      writing.put("apicurio.registry.find-latest", true);
    } else {
      writing.put("apicurio.registry.auto-register", true);
      // Splitting a recursive Avro schema into references overflows the stack (AvroSchemaParser of 3.1.7).
      writing.put("apicurio.registry.dereference-schema", topic.equals("AVRO"));
    }
    var partition = new TopicPartition(topic, 0);
    try (var consumer = new KafkaConsumer<String, Object>(config); var producer = new KafkaProducer<String, Object>(writing)) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          Object value = record.value();
          String text = value instanceof Message message
              ? JsonFormat.printer().omittingInsignificantWhitespace().print(message)
              : String.valueOf(value);
          System.out.write((topic + "\t" + record.key() + "\t" + text + "\n").getBytes("UTF-8"));
          producer.send(new ProducerRecord<>(topic + "-echo", 0, record.key(), value)).get();
        }
      }
    }
    System.out.flush();
  }
}
