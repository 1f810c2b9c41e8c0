package suites;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.*;
import kafka.cluster.EndPoint;
import kafka.server.KafkaConfig;
import kafka.zk.KafkaZkClient;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.test.TestUtils;
import org.apache.zookeeper.client.ZKClientConfig;
import scala.jdk.javaapi.CollectionConverters;

/** The servers of Kafka Streams' EmbeddedKafkaCluster: Streamkeeper in ZooKeeper mode, with its default API versions. */
class StandIns {
  static Object create(String owner, Object[] args) throws IOException {
    if (owner.equals("KafkaServer")) return new Broker((KafkaConfig) args[0]);
    String name = "zookeeper-" + UUID.randomUUID();
    return new ZooKeeper(name, Host.startZooKeeper(name));
  }

  static Object convert(Class<?> type, Object value) { return value; }

  /** The only replaced method is waitUntilMetadataIsPropagated(servers, topic, partition, timeoutMs). */
  static Object replace(String method, Object self, Object[] args) throws Exception {
    String topic = (String) args[1];
    for (Object server : (List<?>) args[0]) {
      Broker broker = (Broker) Bridge.standInOf(server);
      TestUtils.waitForCondition(() -> broker.knowsLeader(topic, (int) args[2]), (long) args[3], "no leader for " + topic);
    }
    return null;
  }

  record ZooKeeper(String name, int port) {
    void shutdown() { Host.ask("stop", name); }
  }

  static class Broker {
    private final KafkaConfig config;
    private final int port = Ports.next();
    private final String name = "broker-" + port;
    private KafkaZkClient zkClient;

    Broker(KafkaConfig config) { this.config = config; }

    void startup() {
      Map<String, String> settings = new TreeMap<>();
      config.originals().forEach((key, value) -> settings.put(key, String.valueOf(value)));
      settings.put("listeners", "PLAINTEXT://localhost:" + port);
      Runner.servers = "zookeeper-mode";
      Host.ask("zookeeperModeBroker", name, "settings", settings);
    }

    void shutdown() {
      if (zkClient != null) zkClient.close();
      Host.ask("stop", name);
    }

    void awaitShutdown() {}

    KafkaConfig config() { return config; }

    Object advertisedListeners() {
      EndPoint given = config.listeners().head();
      EndPoint bound = new EndPoint("localhost", port, given.listenerName(), given.securityProtocol());
      return CollectionConverters.asScala(List.of(bound)).toList();
    }

    KafkaZkClient zkClient() {
      if (zkClient == null) zkClient = KafkaZkClient.createZkClient("suites", Time.SYSTEM, config, new ZKClientConfig());
      return zkClient;
    }

    boolean knowsLeader(String topicName, int partition) {
      for (JsonNode topic : Host.ask("image", name).get("topics")) {
        if (!topic.get("name").asText().equals(topicName)) continue;
        for (JsonNode state : topic.get("partitions")) {
          if (state.get("partition").asInt() == partition) return state.get("leader").asInt() >= 0;
        }
      }
      return false;
    }
  }
}
