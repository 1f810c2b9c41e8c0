package suites;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;

/** Converts the metadata of a Streamkeeper broker to Apache's MetadataImage. */
class MetadataImages {
  static MetadataImage from(JsonNode image, BootstrapMetadata bootstrap) {
    MetadataDelta delta = KafkaVersion.emptyDelta();
    bootstrap.records().forEach(record -> delta.replay(record.message()));
    for (JsonNode broker : image.get("brokers")) addBroker(delta, broker);
    for (JsonNode topic : image.get("topics")) addTopic(delta, topic);
    return delta.apply(MetadataProvenance.EMPTY);
  }

  private static void addBroker(MetadataDelta delta, JsonNode broker) {
    RegisterBrokerRecord record = new RegisterBrokerRecord()
      .setBrokerId(broker.get("id").asInt())
      .setFenced(false)
      .setRack(broker.get("rack").textValue());
    for (JsonNode endpoint : broker.get("endpoints")) {
      record.endPoints().add(new RegisterBrokerRecord.BrokerEndpoint()
        .setName(endpoint.get("listenerName").asText())
        .setHost(endpoint.get("host").asText())
        .setPort(endpoint.get("port").asInt())
        .setSecurityProtocol(SecurityProtocol.forName(endpoint.get("securityProtocol").asText()).id));
    }
    delta.replay(record);
  }

  private static void addTopic(MetadataDelta delta, JsonNode topic) {
    Uuid id = Uuid.fromString(topic.get("id").asText());
    String name = topic.get("name").asText();
    delta.replay(new TopicRecord().setName(name).setTopicId(id));
    topic.path("configs").forEachEntry((key, value) -> delta.replay(new ConfigRecord()
      .setResourceType(ConfigResource.Type.TOPIC.id())
      .setResourceName(name)
      .setName(key)
      .setValue(value.asText())));
    for (JsonNode partition : topic.get("partitions")) {
      delta.replay(new PartitionRecord()
        .setTopicId(id)
        .setPartitionId(partition.get("partition").asInt())
        .setLeader(partition.get("leader").asInt())
        .setLeaderEpoch(partition.get("leaderEpoch").asInt())
        .setPartitionEpoch(partition.get("partitionEpoch").asInt())
        .setIsr(brokerIds(partition.get("isr")))
        .setReplicas(brokerIds(partition.get("replicas"))));
    }
  }

  private static List<Integer> brokerIds(JsonNode array) {
    return array.valueStream().map(JsonNode::asInt).toList();
  }
}
