package suites;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.*;
import java.util.*;
import kafka.cluster.EndPoint;
import kafka.server.KafkaConfig;
import kafka.zk.KafkaZkClient;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.test.TestUtils;

/** The servers of Kafka Streams 3.9's EmbeddedKafkaCluster: Streamkeeper in ZooKeeper mode, with its default API versions. */
public class StandIns {
  static Object create(String owner, Object[] args) throws Exception {
    if (owner.equals("KafkaServer")) return new Broker((KafkaConfig) args[0]);
    int port = Ports.next();
    Path dir = Files.createTempDirectory("zookeeper");
    Path file = Files.writeString(dir.resolve("zoo.cfg"), "dataDir=" + dir + "\nclientPort=" + port + "\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\nforceSync=no\npreAllocSize=64\n");
    Host.ask("zookeeper", "" + port, "file", file.toString(), "properties", Map.of());
    return new ZooKeeper(port);
  }

  static Object convert(Class<?> type, Object value) { return value; }

  /** waitUntilMetadataIsPropagated(servers, topic, partition, timeout) */
  static Object replace(String method, Object self, Object[] args) throws Exception {
    for (Object server : (List<?>) args[0])
      TestUtils.waitForCondition(() -> {
        for (JsonNode topic : Host.ask("image", "" + ((Broker) Bridge.standInOf(server)).port).get("topics"))
          if (topic.get("name").asText().equals(args[1])) return topic.get("partitions").path((int) args[2]).path("leader").asInt(-1) >= 0;
        return false;
      }, (long) args[3], "no leader for " + args[1]);
    return null;
  }

  record ZooKeeper(int port) {
    void shutdown() { Host.ask("stop", "" + port); }
  }

  static class Broker {
    final KafkaConfig config;
    final int port = Ports.next();
    KafkaZkClient client;

    Broker(KafkaConfig config) { this.config = config; }

    void startup() {
      Map<String, String> settings = new TreeMap<>();
      config.originals().forEach((key, value) -> settings.put(key, String.valueOf(value)));
      settings.put("listeners", "PLAINTEXT://localhost:" + port);
      Runner.servers = "zookeeper-mode";
      Host.ask("zookeeperModeBroker", "" + port, "settings", settings);
    }
    void shutdown() {
      if (client != null) client.close();
      Host.ask("stop", "" + port);
    }
    void awaitShutdown() {}
    Object config() { return config; }
    Object advertisedListeners() {
      EndPoint given = config.listeners().head();
      return scala.jdk.javaapi.CollectionConverters.asScala(List.of(new EndPoint("localhost", port, given.listenerName(), given.securityProtocol()))).toList();
    }
    Object zkClient() {
      return client != null ? client : (client = KafkaZkClient.createZkClient("suites", Time.SYSTEM, config, new org.apache.zookeeper.client.ZKClientConfig()));
    }
  }
}
