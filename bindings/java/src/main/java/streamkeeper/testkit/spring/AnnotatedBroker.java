package streamkeeper.testkit.spring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.springframework.core.io.DefaultResourceLoader;
import streamkeeper.testkit.ClusterSecurity;

/** Starts the broker that an {@link EmbeddedStreamkeeper} describes. */
final class AnnotatedBroker {
  private AnnotatedBroker() {}

  static StreamkeeperBroker start(EmbeddedStreamkeeper settings, UnaryOperator<String> resolve) {
    if (settings.isolateClasses() && !settings.clean()) {
      throw new IllegalArgumentException("isolateClasses in @EmbeddedStreamkeeper needs clean = true");
    }
    if (settings.kraft()) System.err.println("WARN @EmbeddedStreamkeeper ignores kraft = true, and uses ZooKeeper");
    String[] topics = Stream.of(settings.topics()).map(resolve).toArray(String[]::new);
    var broker = new StreamkeeperBroker(settings.count(), settings.controlledShutdown(), settings.partitions(), topics)
        .kafkaPorts(settings.ports()).zkPort(settings.zookeeperPort()).adminTimeout(settings.adminTimeout())
        .brokerListProperty(settings.bootstrapServersProperty());
    var options = broker.options().firstBrokerId(settings.firstBrokerId());
    propertyTexts(settings, resolve).forEach(options::brokerProperties);
    String containerHost = resolve.apply(settings.containerHost());
    if (!containerHost.isEmpty()) options.containerHost(containerHost);
    if (settings.keepProtectedZnodes()) options.keepProtectedZnodes();
    ClusterSecurity.from(settings.security()).ifPresent(options::security);
    broker.afterPropertiesSet();
    return broker;
  }

  /** Later texts override earlier ones. */
  private static List<String> propertyTexts(EmbeddedStreamkeeper settings, UnaryOperator<String> resolve) {
    var texts = new ArrayList<String>();
    if (settings.zkSessionTimeout() != 0) texts.add("zookeeper.session.timeout.ms=" + settings.zkSessionTimeout());
    if (settings.zkConnectionTimeout() != 0) {
      texts.add("zookeeper.connection.timeout.ms=" + settings.zkConnectionTimeout());
    }
    String location = resolve.apply(settings.brokerPropertiesLocation());
    try {
      if (!location.isBlank()) texts.add(new DefaultResourceLoader().getResource(location).getContentAsString(ISO_8859_1));
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot read brokerPropertiesLocation " + location, error);
    }
    texts.addAll(List.of(settings.brokerProperties()));
    texts.replaceAll(resolve);
    return texts;
  }
}
