package suites;

import java.util.List;
import kafka.log.UnifiedLog;
import kafka.server.KafkaConfig;
import kafka.server.metadata.KRaftMetadataCache;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.common.KRaftVersion;
import scala.jdk.javaapi.CollectionConverters;

/** The classes and signatures that differ between Kafka's versions, for 4.0. */
class KafkaVersion {
  static final Class<?> UNIFIED_LOG = UnifiedLog.class;

  static class MetadataCache extends KRaftMetadataCache {
    MetadataCache(int brokerId) {
      super(brokerId, () -> KRaftVersion.KRAFT_VERSION_0);
    }
  }

  static MetadataDelta emptyDelta() {
    return new MetadataDelta(MetadataImage.EMPTY);
  }

  static List<String> logDirs(KafkaConfig config) {
    return CollectionConverters.asJava(config.logDirs());
  }

  static Object asPlugin(Authorizer authorizer) {
    return authorizer;
  }
}
