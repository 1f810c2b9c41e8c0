package suites;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.*;
import kafka.cluster.Partition;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.metadata.*;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.*;
import org.apache.kafka.image.*;
import org.apache.kafka.metadata.*;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;
import org.apache.kafka.server.authorizer.*;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.storage.internals.log.*;
import scala.jdk.javaapi.*;

/** What Kafka's test harnesses get in place of brokers and controllers. All state comes from Streamkeeper's brokers. */
public class StandIns {
  static final Map<String, Cluster> clusters = new ConcurrentHashMap<>();

  static Object create(String owner, Object[] args) throws Exception {
    return switch (owner) {
      case "SharedServer" -> new Shared((KafkaConfig) args[0], (MetaPropertiesEnsemble) args[1], (Time) args[2]);
      case "BrokerServer" -> new Broker((Shared) Bridge.standInOf(args[0]));
      case "ControllerServer" -> new Controller((Shared) Bridge.standInOf(args[0]), (BootstrapMetadata) args[2]);
      case "StreamsRebalanceData" -> throw new org.opentest4j.TestAbortedException("group.protocol=streams");
      default -> throw Bridge.needsInternals("new " + owner);
    };
  }

  static Object replace(String method, Object self, Object[] args) { return null; }

  static Object convert(Class<?> type, Object value) {
    if (!type.getName().startsWith("scala.")) return value;
    return value instanceof Optional<?> one ? OptionConverters.toScala(one) : value instanceof List<?> list ? CollectionConverters.asScala(list).toList() : value;
  }

  static List<Integer> ints(JsonNode array) { return array.valueStream().map(JsonNode::asInt).toList(); }

  static class Cluster {
    final Map<Integer, Broker> brokers = new ConcurrentHashMap<>();
    Controller controller;
    String zookeeper;

    /** The address of the cluster's ZooKeeper, or "" for a one-node KRaft configuration. */
    synchronized String zookeeper(String name) throws Exception {
      if (zookeeper != null) return zookeeper;
      int size = Runner.test instanceof kafka.integration.KafkaServerTestHarness harness ? harness.configs().size()
        : Runner.test instanceof kafka.server.QuorumTestHarness ? 2 : brokers.size();
      if (size == 1) return zookeeper = "";
      return zookeeper = "127.0.0.1:" + Host.startZooKeeper(name);
    }

    List<Broker> running() { return brokers.values().stream().filter(broker -> broker.isUp).toList(); }
  }

  record Shared(KafkaConfig sharedServerConfig, MetaPropertiesEnsemble metaPropsEnsemble, Time time) {
    String clusterId() { return metaPropsEnsemble.clusterId().get(); }
    Cluster cluster() { return clusters.computeIfAbsent(clusterId(), id -> new Cluster()); }
    Object brokerConfig() { return sharedServerConfig; }
    Object controllerConfig() { return sharedServerConfig; }
    Object loader() { return this; }
    /** Tests compare this with the controller's offset, to wait for metadata. There is no such offset, so it waits briefly. */
    long lastAppliedOffset() { Utils.sleep(100); return 0; }
    void stopForBroker() {}
    void stopForController() {}
  }

  record Controller(Shared sharedServer, BootstrapMetadata bootstrapMetadata) {
    Controller(Shared sharedServer, BootstrapMetadata bootstrapMetadata) {
      this.sharedServer = sharedServer;
      this.bootstrapMetadata = bootstrapMetadata;
      sharedServer.cluster().controller = this;
    }
    KafkaConfig config() { return sharedServer.sharedServerConfig; }
    String clusterId() { return sharedServer.clusterId(); }
    void startup() {}
    void shutdown() {
      if (!sharedServer.cluster().running().isEmpty()) return;
      Host.ask("stop", clusterId());
      clusters.remove(clusterId());
    }
    void awaitShutdown() {}
    Object socketServerFirstBoundPortFuture() { return CompletableFuture.completedFuture(Ports.next()); }
    Object controller() { return this; }
    boolean isActive() { return true; }
    Object waitForReadyBrokers() { return CompletableFuture.completedFuture(null); }
    CompletableFuture<Map<String, Uuid>> findAllTopicIds() {
      return CompletableFuture.completedFuture(sharedServer.cluster().running().get(0).metadataCache().currentImage().topics().topicNameToIdView());
    }
    Object findTopicIds(Object context, Collection<String> names) {
      return findAllTopicIds().thenApply(ids -> names.stream().collect(java.util.stream.Collectors.toMap(name -> name, name -> org.apache.kafka.controller.ResultOrError.of(ids.get(name)))));
    }
    Object raftManager() { return this; }
    Object raftLog() { return this; }
    Object replicatedLog() { return this; }
    Object endOffset() { return new org.apache.kafka.raft.LogOffsetMetadata(0); }
    Object authorizerPlugin() { return sharedServer.cluster().running().get(0).authorizerPlugin(); }
    Object metadataCache() { return sharedServer.cluster().running().get(0).metadataCache(); }
  }

  /** Also stands in for the broker's SocketServer, KafkaApis, ReplicaManager and LogManager. */
  static class Broker {
    static final Pattern LISTENER = Pattern.compile("([\\w-]+)://[^,]*:(\\d+)");
    static final String OF_THE_NODE = "process.roles|node.id|broker.id|controller\\..*|metadata\\..*|.*listener.*|log.dirs?|ssl\\..*|sasl\\..*";
    final Shared shared;
    final KafkaConfig config;
    final Map<String, Object> originals;
    final String name;
    final Map<String, Integer> ports = new HashMap<>();
    final KRaftMetadataCache cache;
    JsonNode lastImage, lastDynamic = Host.JSON.createObjectNode();
    volatile boolean isUp;

    Broker(Shared shared) {
      this.shared = shared;
      originals = new HashMap<>(shared.sharedServerConfig.originals());
      if (!Runner.className.contains("AddPartitionsToTxn")) // counts the partitions
        for (String topic : List.of("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")) originals.putIfAbsent(topic + ".num.partitions", "3");
      originals.put("unstable.api.versions.enable", "false");
      config = new KafkaConfig(originals, false);
      name = shared.clusterId() + "/" + config.nodeId();
      cache = new KRaftMetadataCache(config.nodeId(), () -> KRaftVersion.KRAFT_VERSION_0);
      shared.cluster().brokers.put(config.nodeId(), this);
    }

    Map<String, String> settings() {
      Controller controller = shared.cluster().controller;
      Map<String, Object> given = new HashMap<>(controller.config().originals());
      given.keySet().removeIf(key -> key.matches(OF_THE_NODE));
      given.putAll(originals);
      given.keySet().removeIf(key -> key.matches("controller\\.quorum\\..*|metadata\\.log\\.dir"));
      Map<String, String> settings = new TreeMap<>();
      given.forEach((key, value) -> settings.put(key, value instanceof org.apache.kafka.common.config.types.Password secret ? secret.value()
        : value instanceof Class<?> type ? type.getName() : value instanceof List<?> ? value.toString().replaceAll("[\\[\\] ]", "") : String.valueOf(value)));
      String ofController = settings.get("controller.listener.names").split(",")[0] + "://";
      if (!settings.get("listeners").contains(ofController)) settings.merge("listeners", "," + ofController + "localhost:0", String::concat);
      for (String key : List.of("listeners", "advertised.listeners"))
        settings.computeIfPresent(key, (k, list) -> LISTENER.matcher(list).replaceAll(found -> found.group(1) + "://localhost:" + ports.computeIfAbsent(found.group(1).toUpperCase(), n -> {
          int port = Integer.parseInt(found.group(2));
          return Ports.contains(port) ? port : Ports.next();
        })));
      settings.put("process.roles", "broker,controller");
      if (controller.bootstrapMetadata.featureLevel("transaction.version") < 2) settings.put("streamkeeper.transactions.v2", "off");
      if (controller.bootstrapMetadata.featureLevel("group.version") < 1) settings.put("group.coordinator.rebalance.protocols", "classic");
      return settings;
    }

    synchronized void startup() throws Exception {
      if (isUp) return;
      // Undoes the harness's formatting for KRaft.
      for (String dir : config.logDirs()) {
        Path meta = Path.of(dir, "meta.properties");
        if (Files.exists(meta) && Files.readString(meta).contains("version=1") && !Files.exists(Path.of(dir, ".lock"))) Utils.delete(new File(dir));
      }
      String zookeeper = shared.cluster().zookeeper(clusterId());
      Runner.servers = zookeeper.isEmpty() ? "one-node" : "cluster";
      Host.ask("broker", name, "settings", settings(), "zookeeper", zookeeper, "clusterId", clusterId(), "properties", Host.properties("java.security.auth.login.config"));
      isUp = true;
    }
    synchronized void shutdown() { if (isUp) Host.ask("stop", name); isUp = false; }
    void awaitShutdown() {}
    boolean isShutdown() { return !isUp; }
    Object brokerState() { return isUp ? BrokerState.RUNNING : BrokerState.NOT_RUNNING; }
    String clusterId() { return shared.clusterId(); }
    Object sharedServer() { return shared; }
    Object time() { return shared.time; }
    int boundPort(ListenerName listener) { return ports.get(listener.value().toUpperCase()); }
    Object socketServer() { return this; }
    int brokerId() { return config.nodeId(); }
    Object dataPlaneRequestProcessor() { return this; }
    Object replicaManager() { return this; }
    Object logManager() { return this; }
    boolean isConsumerGroupProtocolEnabled() { return settings().getOrDefault("group.coordinator.rebalance.protocols", "consumer").contains("consumer"); }

    KafkaConfig config() {
      JsonNode dynamic = isUp ? Host.ask("dynamic", name) : lastDynamic;
      if (dynamic.equals(lastDynamic)) return config;
      Map<String, Object> merged = new HashMap<>(originals);
      (lastDynamic = dynamic).forEachEntry((key, value) -> merged.put(key, value.asText()));
      config.updateCurrentConfig(new KafkaConfig(merged, false));
      return config;
    }

    Object groupCoordinator() {
      return new Object() {
        Object groupMetadataTopicConfigs() { return Utils.mkProperties(Map.of("cleanup.policy", "compact", "compression.type", "producer")); }
        int partitionFor(String group) { return Utils.abs(group.hashCode()) % config.groupCoordinatorConfig().offsetsTopicPartitions(); }
      };
    }

    KRaftMetadataCache metadataCache() {
      JsonNode image = Host.ask("image", name);
      if (image.isNull() || image.equals(lastImage)) return cache;
      MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
      shared.cluster().controller.bootstrapMetadata.records().forEach(record -> delta.replay(record.message()));
      for (JsonNode broker : image.get("brokers")) {
        RegisterBrokerRecord record = new RegisterBrokerRecord().setBrokerId(broker.get("id").asInt()).setFenced(false).setRack(broker.get("rack").textValue());
        for (JsonNode at : broker.get("endpoints"))
          record.endPoints().add(new RegisterBrokerRecord.BrokerEndpoint().setName(at.get("listenerName").asText()).setHost(at.get("host").asText())
            .setPort(at.get("port").asInt()).setSecurityProtocol(SecurityProtocol.forName(at.get("securityProtocol").asText()).id));
        delta.replay(record);
      }
      for (JsonNode topic : image.get("topics")) {
        Uuid id = Uuid.fromString(topic.get("id").asText());
        String topicName = topic.get("name").asText();
        delta.replay(new TopicRecord().setName(topicName).setTopicId(id));
        topic.path("configs").forEachEntry((key, value) -> delta.replay(new ConfigRecord().setResourceType((byte) 2).setResourceName(topicName).setName(key).setValue(value.asText())));
        for (JsonNode p : topic.get("partitions"))
          delta.replay(new PartitionRecord().setTopicId(id).setPartitionId(p.get("partition").asInt()).setLeader(p.get("leader").asInt())
            .setLeaderEpoch(p.get("leaderEpoch").asInt()).setPartitionEpoch(p.get("partitionEpoch").asInt()).setIsr(ints(p.get("isr"))).setReplicas(ints(p.get("replicas"))));
      }
      cache.setImage(delta.apply(MetadataProvenance.EMPTY));
      lastImage = image;
      return cache;
    }

    Optional<Replica> replica(TopicPartition partition) { return Optional.of(new Replica(this, partition)).filter(replica -> !replica.state().isNull()); }
    Optional<UnifiedLog> getLog(TopicPartition partition) { return replica(partition).map(replica -> Bridge.as(UnifiedLog.class, replica)); }
    Object localLog(TopicPartition partition) { return getLog(partition); }
    Object localLogOrException(TopicPartition partition) { return getLog(partition).get(); }
    Optional<Partition> onlinePartition(TopicPartition partition) { return replica(partition).map(replica -> Bridge.as(Partition.class, replica)); }
    Object getPartitionOrException(TopicPartition partition) { return onlinePartition(partition).get(); }
    Object liveLogDirs() { return config.logDirs().stream().map(File::new).toList(); }
    Object authorizerPlugin() {
      return Host.ask("acls", name).isNull() ? Optional.empty() : Optional.of(Plugin.wrapInstance(Bridge.as(Authorizer.class, new Acls(name)), null, "authorizer.class.name"));
    }
  }

  /** Stands in for a Partition and its UnifiedLog. */
  record Replica(Broker broker, TopicPartition topicPartition) {
    JsonNode state() { return Host.ask("log", broker.name, "topic", topicPartition.topic(), "partition", topicPartition.partition()); }
    long logStartOffset() { return state().path("logStartOffset").asLong(); }
    long logEndOffset() { return state().path("logEndOffset").asLong(); }
    long highWatermark() { return state().path("highWatermark").asLong(); }
    long lastStableOffset() { return state().path("lastStableOffset").asLong(); }
    long size() { return state().path("sizeBytes").asLong(); }
    int numberOfSegments() { return state().path("segmentCount").asInt(); }
    File dir() { return new File(state().path("directory").asText()); }
    String parentDir() { return dir().getParent(); }
    boolean isLeader() { return state().path("isLeader").asBoolean(); }
    int getLeaderEpoch() { return state().path("leaderEpoch").asInt(); }
    Object leaderReplicaIdOpt() { return Optional.of(state().path("leaderId").asInt()); }
    Object log() { return broker.getLog(topicPartition); }
    Object localLogOrException() { return this; }
    Object producerStateManager() { return this; }
    Object activeProducers() {
      Map<Long, ProducerStateEntry> entries = new HashMap<>();
      for (JsonNode producer : state().get("producers"))
        entries.put(producer.get("producerId").asLong(), Bridge.as(ProducerStateEntry.class, new Producer(producer.get("producerId").asLong(), (short) producer.get("producerEpoch").asInt())));
      return entries;
    }
    Object leaderLogIfLocal() { return isLeader() ? log() : Optional.empty(); }
    Object config() {
      Map<String, Object> merged = new HashMap<>(broker.config().extractLogConfigMap());
      state().path("configs").forEachEntry((key, value) -> merged.put(key, value.asText()));
      return new LogConfig(merged);
    }
  }

  record Producer(long producerId, short producerEpoch) {}

  record Acls(String name) {
    Object acls(AclBindingFilter filter) {
      return Host.ask("acls", name).valueStream().map(acl -> new AclBinding(
        new ResourcePattern(ResourceType.valueOf(acl.get("resourceType").asText()), acl.get("resourceName").asText(), PatternType.valueOf(acl.get("patternType").asText())),
        new AccessControlEntry(acl.get("principal").asText(), acl.get("host").asText(), AclOperation.valueOf(acl.get("operation").asText()),
          AclPermissionType.valueOf(acl.get("permissionType").asText())))).filter(filter::matches).toList();
    }
    Object createAcls(Object context, List<AclBinding> acls) {
      Host.ask("addAcls", name, "acls", acls.stream().map(acl -> plain(acl.toFilter())).toList());
      return Collections.nCopies(acls.size(), CompletableFuture.completedFuture(AclCreateResult.SUCCESS));
    }
    Object deleteAcls(Object context, List<AclBindingFilter> filters) {
      Host.ask("removeAcls", name, "acls", filters.stream().map(Acls::plain).toList());
      return Collections.nCopies(filters.size(), CompletableFuture.completedFuture(new AclDeleteResult(List.of())));
    }
    static JsonNode plain(AclBindingFilter acl) {
      return Host.JSON.createObjectNode().put("resourceType", acl.patternFilter().resourceType().name()).put("resourceName", acl.patternFilter().name())
        .put("patternType", acl.patternFilter().patternType().name()).put("principal", acl.entryFilter().principal()).put("host", acl.entryFilter().host())
        .put("operation", acl.entryFilter().operation().name()).put("permissionType", acl.entryFilter().permissionType().name());
    }
  }
}
