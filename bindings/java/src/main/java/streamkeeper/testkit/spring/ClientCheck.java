package streamkeeper.testkit.spring;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaStreamsConfiguration;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.util.StringUtils;
import streamkeeper.testkit.TestCluster;

/** Warns of a client that will not reach the test cluster. That is no error: a test may use a proxy or a second cluster. */
final class ClientCheck implements BeanPostProcessor {
  private final TestCluster cluster;
  private final String protocol;
  /** A factory that several beans share gets one warning. */
  private final Set<Object> checked = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  ClientCheck(TestCluster cluster, String protocol) {
    this.cluster = cluster;
    this.protocol = protocol;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    try {
      Object source = configSourceOf(bean);
      Map<?, ?> config = configOf(source);
      if (config != null && checked.add(source)) check(name, config);
    } catch (RuntimeException error) {
      // The application's supplier of the address may not be ready.
      System.err.println("WARN Cannot tell whether the bean " + name + " connects to the test cluster: " + error);
    }
    return bean;
  }

  /** Takes addresses as a list or as text. */
  static boolean isAddressOf(TestCluster cluster, Object servers) {
    String text = servers instanceof Collection<?> list ? StringUtils.collectionToCommaDelimitedString(list) : servers.toString();
    return Stream.of(text.split(",")).map(address -> address.strip().replaceFirst(".*://", "").replace("localhost:", "127.0.0.1:"))
        .allMatch(List.of(cluster.bootstrapServers().split(","))::contains);
  }

  private void check(String name, Map<?, ?> config) {
    Object servers = config.get("bootstrap.servers");
    if (servers == null) return;
    String used = Objects.toString(config.get("security.protocol"), "PLAINTEXT");
    if (!isAddressOf(cluster, servers)) {
      System.err.println("WARN The bean " + name + " connects to " + servers + ", but the test cluster is at "
          + cluster.bootstrapServers() + ". Unless you intend that, set the bean's address in the test's properties,"
          + " to ${spring.kafka.bootstrap-servers} or your bootstrapServersProperty");
    } else if (!used.equalsIgnoreCase(protocol)) {
      System.err.println("WARN The bean " + name + " uses " + used + ", but the test cluster uses " + protocol
          + ": set the cluster's security, or the bean's security.protocol");
    }
  }

  /** The client factory that the bean uses, which may not be a bean, or else the bean itself. */
  private static Object configSourceOf(Object bean) {
    // Tests often mock a template, and a call of its getter would fail their verifyNoInteractions.
    if (bean instanceof KafkaTemplate<?, ?>) return new DirectFieldAccessor(bean).getPropertyValue("producerFactory");
    return bean instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> listeners ? listeners.getConsumerFactory() : bean;
  }

  private static Map<?, ?> configOf(Object bean) {
    if (bean instanceof DefaultKafkaProducerFactory<?, ?> producers) return producers.getConfigurationProperties();
    if (bean instanceof DefaultKafkaConsumerFactory<?, ?> consumers) return consumers.getConfigurationProperties();
    if (bean instanceof KafkaAdmin admin) return admin.getConfigurationProperties();
    return bean instanceof KafkaStreamsConfiguration streams ? streams.asProperties() : null;
  }
}
