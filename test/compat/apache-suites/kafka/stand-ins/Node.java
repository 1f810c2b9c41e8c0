package suites;

import kafka.server.KafkaConfig;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;

/** Stands in for a SharedServer and its MetadataLoader: what the broker and the controller of one node share. */
record Node(KafkaConfig sharedServerConfig, MetaPropertiesEnsemble metaPropsEnsemble, Time time) {
  private static final long METADATA_DELAY_MS = 100;

  Cluster cluster() { return Cluster.withId(clusterId()); }
  String clusterId() { return metaPropsEnsemble.clusterId().get(); }
  KafkaConfig brokerConfig() { return sharedServerConfig; }
  KafkaConfig controllerConfig() { return sharedServerConfig; }
  Node loader() { return this; }
  void stopForBroker() {}
  void stopForController() {}

  /** Tests compare this with the end of the metadata log, to wait for metadata. There is no such log, so it waits briefly. */
  long lastAppliedOffset() {
    Utils.sleep(METADATA_DELAY_MS);
    return 0;
  }
}
