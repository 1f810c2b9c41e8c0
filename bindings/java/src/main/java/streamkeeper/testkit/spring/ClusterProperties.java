package streamkeeper.testkit.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import streamkeeper.testkit.TestCluster;

/** The Spring properties that connect an application to a cluster. */
final class ClusterProperties {
  static final List<String> CLIENT_PREFIXES = List.of("spring.kafka.", "spring.kafka.producer.",
      "spring.kafka.consumer.", "spring.kafka.admin.", "spring.kafka.streams.");

  private ClusterProperties() {}

  static Map<String, Object> otherServers(TestCluster cluster) {
    return Map.of("spring.embedded.zookeeper.connect", cluster.zookeeperConnect(),
        "streamkeeper.schema-registry-url", cluster.schemaRegistryUrl());
  }

  /** For each kind of client, because its own property takes precedence over the common one. */
  static Map<String, Object> bootstrapServers(TestCluster cluster) {
    var properties = new HashMap<String, Object>();
    for (String prefix : CLIENT_PREFIXES) properties.put(prefix + "bootstrap-servers", cluster.bootstrapServers());
    return properties;
  }

  /** The protocol, and the credentials of the default user. */
  static Map<String, Object> security(TestCluster cluster) {
    var client = cluster.client().properties();
    client.remove("bootstrap.servers");
    var properties = new HashMap<String, Object>();
    client.forEach((key, value) -> properties.put("spring.kafka.properties." + key, value));
    Object protocol = client.getOrDefault("security.protocol", "PLAINTEXT");
    for (String prefix : CLIENT_PREFIXES) {
      properties.put(prefix + "security.protocol", protocol);
      properties.put(prefix + "properties.security.protocol", protocol);
    }
    return properties;
  }
}
