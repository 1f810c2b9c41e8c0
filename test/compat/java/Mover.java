import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/** Java's clients as a worker of exactly-once/movers.ts, which says what one does. usage: Mover BOOTSTRAP NAME NUMBER */
public final class Mover {
  static void write(Producer<String, String> producer, String topic, ConsumerRecords<String, String> records, boolean isAborted) {
    producer.beginTransaction();
    for (ConsumerRecord<String, String> r : records) producer.send(new ProducerRecord<>(topic, r.value(), isAborted ? "aborted" : r.value()));
    producer.flush();
  }

  static void live(String name, Consumer<String, String> consumer, Producer<String, String> producer) throws InterruptedException {
    producer.initTransactions();
    consumer.subscribe(List.of(name + "-in"));
    for (int round = 1; ; ) {
      ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
      if (records.isEmpty()) continue;
      if (round++ % 5 == 0) {
        write(producer, name + "-out", records, true);
        producer.abortTransaction();
      }
      write(producer, name + "-out", records, false);
      Map<TopicPartition, OffsetAndMetadata> ends = new HashMap<>();
      for (ConsumerRecord<String, String> r : records) ends.put(new TopicPartition(r.topic(), r.partition()), new OffsetAndMetadata(r.offset() + 1));
      producer.sendOffsetsToTransaction(ends, consumer.groupMetadata());
      Thread.sleep(200);
      producer.commitTransaction();
    }
  }

  public static void main(String[] args) throws Exception {
    Map<String, Object> reading = Map.of("bootstrap.servers", args[0], "group.id", args[1], "auto.offset.reset", "earliest",
        "enable.auto.commit", false, "isolation.level", "read_committed", "session.timeout.ms", 4000, "heartbeat.interval.ms", 500);
    Map<String, Object> writing = Map.of("bootstrap.servers", args[0], "transactional.id", args[1] + "-" + args[2], "transaction.timeout.ms", 15000);
    for (;;) {
      Consumer<String, String> consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
      Producer<String, String> producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
      try {
        live(args[1], consumer, producer);
      } catch (KafkaException error) {
        System.out.println("begins anew after " + error + ", " + error.getCause());
      }
      producer.close(Duration.ZERO);
      consumer.close();
    }
  }
}
