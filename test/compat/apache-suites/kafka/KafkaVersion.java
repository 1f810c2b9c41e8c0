package suites;

import java.util.List;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.storage.internals.log.UnifiedLog;

/** The classes and signatures that differ between Kafka's versions, for 4.3. */
class KafkaVersion {
  static final Class<?> UNIFIED_LOG = UnifiedLog.class;

  static class MetadataCache extends KRaftMetadataCache {
    MetadataCache(int brokerId) {
      super(brokerId, () -> KRaftVersion.KRAFT_VERSION_0);
    }
  }

  static MetadataDelta emptyDelta() {
    return new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
  }

  static List<String> logDirs(KafkaConfig config) {
    return config.logDirs();
  }

  static Object asPlugin(Authorizer authorizer) {
    return Plugin.wrapInstance(authorizer, null, "authorizer.class.name");
  }
}
