package suites;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import kafka.integration.KafkaServerTestHarness;
import kafka.server.QuorumTestHarness;

/** The servers of one test. A single broker gets a one-node KRaft configuration, and several get a ZooKeeper. */
class Cluster {
  private static final Map<String, Cluster> clusters = new ConcurrentHashMap<>();
  private static volatile Cluster latest;

  final String id;
  final Map<Integer, Broker> brokers = new ConcurrentHashMap<>();
  volatile Controller controller;
  private final Map<String, Integer> ports = new ConcurrentHashMap<>();
  private String zookeeper;

  private Cluster(String id) {
    this.id = id;
    latest = this;
  }

  static Cluster withId(String id) {
    return clusters.computeIfAbsent(id, Cluster::new);
  }

  static Cluster latest() {
    return latest;
  }

  List<Broker> running() {
    return brokers.values().stream().filter(broker -> !broker.isShutdown()).toList();
  }

  /** A listener keeps its port when its broker is restarted or created again. */
  int portOf(int brokerId, String listener) {
    return ports.computeIfAbsent(brokerId + "/" + listener.toUpperCase(), key -> Ports.next());
  }

  /** Returns the address of the cluster's ZooKeeper, or "" if it needs none. The first call starts it. */
  synchronized String zookeeper() throws IOException {
    if (zookeeper == null) zookeeper = hasOneBroker() ? "" : "127.0.0.1:" + Host.startZooKeeper(id);
    return zookeeper;
  }

  long uncleanElections() {
    String metric = "kafka_controller_controllerstats_uncleanleaderelections_total";
    return running().stream().mapToLong(broker -> Host.ask("metric", broker.name, "metric", metric).asLong()).sum();
  }

  /** Does nothing while brokers are running, because then the test only restarts the controller. */
  void stopIfUnused() {
    if (!running().isEmpty()) return;
    Host.ask("stop", id);
    clusters.remove(id);
  }

  private boolean hasOneBroker() {
    // These harnesses start each broker before they create the next.
    if (Runner.test instanceof KafkaServerTestHarness harness) return harness.configs().size() == 1;
    if (Runner.test instanceof QuorumTestHarness) return false;
    return brokers.size() == 1;
  }
}
