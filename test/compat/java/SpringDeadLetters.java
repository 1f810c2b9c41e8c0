import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Arguments: the bootstrap servers, and a chain of topics. A listener on each topic but the last rejects every record,
 * and Spring publishes it to the next topic. Runs until it is stopped.
 */
public class SpringDeadLetters {
  public static void main(String[] args) {
    Map<String, Object> servers = Map.of("bootstrap.servers", args[0]);
    var template = new KafkaTemplate<>(
        new DefaultKafkaProducerFactory<>(servers, new ByteArraySerializer(), new ByteArraySerializer()));
    for (int at = 1; at < args.length - 1; at++) {
      String next = args[at + 1];
      Map<String, Object> config =
          Map.of("bootstrap.servers", args[0], "group.id", args[at], "auto.offset.reset", "earliest");
      var properties = new ContainerProperties(args[at]);
      properties.setMessageListener((MessageListener<byte[], byte[]>) record -> {
        throw new IllegalStateException("the bank is down");
      });
      var container = new KafkaMessageListenerContainer<>(
          new DefaultKafkaConsumerFactory<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer()),
          properties);
      var recoverer = new DeadLetterPublishingRecoverer(template, (record, error) -> new TopicPartition(next, 0));
      container.setCommonErrorHandler(new DefaultErrorHandler(recoverer, new FixedBackOff(0, 0)));
      container.start();
    }
  }
}
