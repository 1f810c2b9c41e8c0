package streamkeeper.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The options of a {@link TestCluster}. By default, it has one broker and one ZooKeeper server on free ports. */
public final class ClusterBuilder {
  private final Map<String, Object> topics = new LinkedHashMap<>();
  private final Map<String, String> config = new HashMap<>();
  private final Map<String, String> zookeeperConfig = new HashMap<>();
  private final List<String> brokerProperties = new ArrayList<>();
  private final Map<String, Object> containers = new HashMap<>();
  private final Map<String, Object> options = new HashMap<>(Map.of(
      "topics", topics, "config", config, "zookeeperConfig", zookeeperConfig, "brokerProperties", brokerProperties));

  ClusterBuilder() {}

  /** With 0, ZooKeeper runs alone and has an empty root. */
  public ClusterBuilder brokers(int count) { return set("brokers", count); }

  /** The default is 1. Ids are consecutive. */
  public ClusterBuilder firstBrokerId(int id) { return set("firstBrokerId", id); }

  /** The number of ZooKeeper servers. */
  public ClusterBuilder zookeeper(int count) { return set("zookeeper", count); }

  public ClusterBuilder topics(String... names) {
    for (String name : names) topics.putIfAbsent(name, Map.of());
    return this;
  }

  public ClusterBuilder topic(String name, TopicOptions topic) {
    topics.put(name, topic.fields);
    return this;
  }

  /** The partitions of each of {@link #topics}, and the default of num.partitions. */
  public ClusterBuilder partitions(int count) { return set("partitions", count); }

  /** A broker setting. It overrides {@link #brokerProperties}. */
  public ClusterBuilder config(String key, Object value) {
    config.put(key, value.toString());
    return this;
  }

  /** Adds lines of server.properties. Later lines override earlier ones. */
  public ClusterBuilder brokerProperties(String... lines) {
    brokerProperties.addAll(List.of(lines));
    return this;
  }

  public ClusterBuilder zookeeperConfig(String key, Object value) {
    zookeeperConfig.put(key, value.toString());
    return this;
  }

  public ClusterBuilder security(ClusterSecurity security) { return set("security", security.fields); }

  /** Adds a listener on all interfaces, which advertises host.docker.internal. See {@link TestCluster#containers}. */
  public ClusterBuilder containers() { return set("containers", containers); }

  /** Like {@link #containers()}, but advertises this host. If it is an IP address, the listener binds only to it. */
  public ClusterBuilder containerHost(String host) { return setForContainers("host", host); }

  /** Like {@link #containers()}, but binds to this IP address. */
  public ClusterBuilder containerBind(String address) { return setForContainers("bind", address); }

  /** Like {@link #containers()}, but the first broker uses this port. */
  public ClusterBuilder containerPort(int port) { return setForContainers("port", port); }

  /** One for each broker. 0 picks a free port. */
  public ClusterBuilder ports(int... ports) { return set("ports", ports.clone()); }

  public ClusterBuilder zookeeperPort(int port) { return set("zookeeperPort", port); }

  public ClusterBuilder schemaRegistryPort(int port) { return set("schemaRegistryPort", port); }

  /** Serves the web console at {@link TestCluster#consoleUrl}. */
  public ClusterBuilder console() { return set("console", true); }

  /** Makes {@link TestCluster#clean} keep the znodes that an ACL protects. */
  public ClusterBuilder keepProtectedZnodes() { return set("keepProtectedZnodes", true); }

  public ClusterBuilder assertionTimeout(Duration timeout) { return set("assertionTimeout", timeout); }

  public ClusterBuilder logLevel(ServerLogLevel level) { return set("logLevel", level); }

  /** Starts a new cluster, which runs until it is closed or the JVM exits. */
  public TestCluster start() { return TestCluster.start(options); }

  ClusterBuilder set(String name, Object value) {
    options.put(name, value);
    return this;
  }

  private ClusterBuilder setForContainers(String name, Object value) {
    containers.put(name, value);
    return containers();
  }
}
