package suites;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.toMap;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.raft.LogOffsetMetadata;

/** Stands in for a ControllerServer, its controller and its Raft log. It starts no server, and reads a broker's state. */
record Controller(Node sharedServer, BootstrapMetadata bootstrapMetadata) {
  Controller(Node sharedServer, BootstrapMetadata bootstrapMetadata) {
    this.sharedServer = sharedServer;
    this.bootstrapMetadata = bootstrapMetadata;
    sharedServer.cluster().controller = this;
  }

  // ControllerServer
  KafkaConfig config() { return sharedServer.sharedServerConfig(); }
  String clusterId() { return sharedServer.clusterId(); }
  void startup() {}
  void shutdown() { sharedServer.cluster().stopIfUnused(); }
  void awaitShutdown() {}
  Object socketServerFirstBoundPortFuture() { return completedFuture(Ports.next()); }
  Object authorizer() { return anyBroker().authorizer(); }
  Object authorizerPlugin() { return anyBroker().authorizerPlugin(); }
  Object metadataCache() { return anyBroker().metadataCache(); }

  // QuorumController
  Controller controller() { return this; }
  boolean isActive() { return true; }
  Object waitForReadyBrokers() { return completedFuture(null); }

  CompletableFuture<Map<String, Uuid>> findAllTopicIds() {
    return completedFuture(anyBroker().metadataCache().currentImage().topics().topicNameToIdView());
  }

  Object findTopicIds(Object context, Collection<String> names) {
    return findAllTopicIds()
      .thenApply(ids -> names.stream().collect(toMap(name -> name, name -> ResultOrError.of(ids.get(name)))));
  }

  // KafkaRaftManager and its log. See Node.lastAppliedOffset.
  Controller raftManager() { return this; }
  Controller raftLog() { return this; }
  Controller replicatedLog() { return this; }
  LogOffsetMetadata endOffset() { return new LogOffsetMetadata(0); }

  private Broker anyBroker() {
    return sharedServer.cluster().running().get(0);
  }
}
