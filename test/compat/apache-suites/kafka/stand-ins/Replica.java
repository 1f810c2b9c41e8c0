package suites;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;

/** Stands in for a Partition, its UnifiedLog and its ProducerStateManager. Each call reads the current state. */
record Replica(Broker broker, TopicPartition topicPartition) {
  boolean exists() { return !state().isNull(); }

  // Partition
  boolean isLeader() { return state().path("isLeader").asBoolean(); }
  int getLeaderEpoch() { return state().path("leaderEpoch").asInt(); }
  Optional<Integer> leaderReplicaIdOpt() { return Optional.of(state().path("leaderId").asInt()); }
  Optional<?> log() { return broker.getLog(topicPartition); }
  Optional<?> leaderLogIfLocal() { return isLeader() ? log() : Optional.empty(); }
  Replica localLogOrException() { return this; }

  // UnifiedLog
  long logStartOffset() { return state().path("logStartOffset").asLong(); }
  long logEndOffset() { return state().path("logEndOffset").asLong(); }
  long highWatermark() { return state().path("highWatermark").asLong(); }
  long lastStableOffset() { return state().path("lastStableOffset").asLong(); }
  long size() { return state().path("sizeBytes").asLong(); }
  int numberOfSegments() { return state().path("segmentCount").asInt(); }
  File dir() { return new File(state().path("directory").asText()); }
  String parentDir() { return dir().getParent(); }

  LogConfig config() {
    Map<String, Object> merged = new HashMap<>(broker.config().extractLogConfigMap());
    state().path("configs").forEachEntry((key, value) -> merged.put(key, value.asText()));
    return new LogConfig(merged);
  }

  // ProducerStateManager
  Replica producerStateManager() { return this; }

  Map<Long, ProducerStateEntry> activeProducers() {
    Map<Long, ProducerStateEntry> entries = new HashMap<>();
    for (JsonNode entry : state().get("producers")) {
      Producer producer = new Producer(entry.get("producerId").asLong(), entry.get("producerEpoch").shortValue());
      entries.put(producer.producerId, Bridge.as(ProducerStateEntry.class, producer));
    }
    return entries;
  }

  private JsonNode state() {
    return Host.ask("log", broker.name, "topic", topicPartition.topic(), "partition", topicPartition.partition());
  }

  /** Stands in for a ProducerStateEntry. */
  record Producer(long producerId, short producerEpoch) {}
}
