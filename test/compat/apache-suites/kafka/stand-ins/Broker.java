package suites;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import kafka.cluster.Partition;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.server.authorizer.Authorizer;

/** Stands in for a BrokerServer, and for its SocketServer, KafkaApis, ReplicaManager and LogManager. */
class Broker {
  /** The broker's name in the host. */
  final String name;
  private final Node node;
  private final Cluster cluster;
  private final Map<String, Object> staticSettings;
  private final KafkaConfig config;
  private final KafkaVersion.MetadataCache cache;
  private JsonNode lastImage;
  private JsonNode lastDynamicSettings = Host.JSON.createObjectNode();
  private volatile boolean isRunning;

  Broker(Node node) {
    this.node = node;
    cluster = node.cluster();
    staticSettings = Settings.withDefaults(node.sharedServerConfig().originals());
    config = new KafkaConfig(staticSettings, false);
    name = cluster.id + "/" + brokerId();
    cache = new KafkaVersion.MetadataCache(brokerId());
    cluster.brokers.put(brokerId(), this);
  }

  synchronized void startup() throws IOException {
    if (isRunning) return;
    for (File directory : liveLogDirs()) removeKraftFormat(directory);
    String zookeeper = cluster.zookeeper();
    Runner.servers = zookeeper.isEmpty() ? "one-node" : "cluster";
    Host.ask("broker", name,
      "settings", settings(),
      "zookeeper", zookeeper,
      "clusterId", cluster.id,
      "credentials", Credentials.initial(cluster.controller.bootstrapMetadata()),
      "properties", Host.properties("java.security.auth.login.config"));
    isRunning = true;
  }

  synchronized void shutdown() {
    if (isRunning) Host.ask("stop", name);
    isRunning = false;
  }

  void awaitShutdown() {}
  boolean isShutdown() { return !isRunning; }
  BrokerState brokerState() { return isRunning ? BrokerState.RUNNING : BrokerState.NOT_RUNNING; }
  int brokerId() { return config.nodeId(); }
  String clusterId() { return cluster.id; }
  Node sharedServer() { return node; }
  Time time() { return node.time(); }
  Object tokenCache() { return Credentials.delegationTokens(name); }
  Object groupCoordinator() { return new GroupCoordinator(config.groupCoordinatorConfig().offsetsTopicPartitions()); }
  Object authorizerPlugin() { return authorizer().map(KafkaVersion::asPlugin); }

  Optional<Authorizer> authorizer() {
    if (Host.ask("acls", name).isNull()) return Optional.empty();
    return Optional.of(Bridge.as(Authorizer.class, new Acls(name)));
  }

  /** The static settings, and the dynamic ones that the broker has applied. */
  KafkaConfig config() {
    JsonNode dynamic = Host.ask("dynamic", name);
    if (dynamic.isNull() || dynamic.equals(lastDynamicSettings)) return config;
    Map<String, Object> merged = new HashMap<>(staticSettings);
    dynamic.forEachEntry((key, value) -> merged.put(key, value.asText()));
    config.updateCurrentConfig(new KafkaConfig(merged, false));
    lastDynamicSettings = dynamic;
    return config;
  }

  /** A copy of the broker's current metadata, or of the last that was read if it is stopped. */
  KafkaVersion.MetadataCache metadataCache() {
    JsonNode image = Host.ask("image", name);
    if (image.isNull() || image.equals(lastImage)) return cache;
    cache.setImage(MetadataImages.from(image, cluster.controller.bootstrapMetadata()));
    lastImage = image;
    return cache;
  }

  // SocketServer
  Broker socketServer() { return this; }
  int boundPort(ListenerName listener) { return cluster.portOf(brokerId(), listener.value()); }

  // KafkaApis
  Broker dataPlaneRequestProcessor() { return this; }

  boolean isConsumerGroupProtocolEnabled() {
    return settings().getOrDefault(Settings.GROUP_PROTOCOLS, "consumer").contains("consumer");
  }

  // ReplicaManager
  Broker replicaManager() { return this; }
  Optional<?> localLog(TopicPartition partition) { return getLog(partition); }
  Object localLogOrException(TopicPartition partition) { return getLog(partition).get(); }
  Optional<?> onlinePartition(TopicPartition partition) { return replicaAs(Partition.class, partition); }
  Object getPartitionOrException(TopicPartition partition) { return onlinePartition(partition).get(); }

  // LogManager
  Broker logManager() { return this; }
  Optional<?> getLog(TopicPartition partition) { return replicaAs(KafkaVersion.UNIFIED_LOG, partition); }
  List<File> liveLogDirs() { return KafkaVersion.logDirs(config).stream().map(File::new).toList(); }

  private Optional<?> replicaAs(Class<?> type, TopicPartition partition) {
    return Optional.of(new Replica(this, partition)).filter(Replica::exists).map(replica -> Bridge.as(type, replica));
  }

  private Map<String, String> settings() {
    return Settings.ofCombinedNode(staticSettings, cluster.controller, listener -> cluster.portOf(brokerId(), listener));
  }

  /** Deletes a log directory that Apache's harness has formatted and that no broker has used yet. */
  private static void removeKraftFormat(File directory) throws IOException {
    Path meta = directory.toPath().resolve("meta.properties");
    boolean isFormatted = Files.exists(meta) && Files.readString(meta).contains("version=1");
    if (isFormatted && !new File(directory, ".lock").exists()) Utils.delete(directory);
  }

  /** What tests need to create `__consumer_offsets`, and to find a group in it. */
  record GroupCoordinator(int partitionCount) {
    int partitionFor(String group) {
      return Utils.abs(group.hashCode()) % partitionCount;
    }

    Properties groupMetadataTopicConfigs() {
      return Utils.mkProperties(Map.of("cleanup.policy", "compact", "compression.type", "producer"));
    }
  }
}
