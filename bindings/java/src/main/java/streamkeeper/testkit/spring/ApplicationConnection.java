package streamkeeper.testkit.spring;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.util.ClassUtils;
import streamkeeper.testkit.TestCluster;

/** Connects an application context to a cluster. */
final class ApplicationConnection {
  /** The name of the property source with the cluster's address and credentials. */
  static final String SOURCE = "streamkeeper";
  private static final String BEAN = "streamkeeperApplicationConnection";

  private final TestCluster cluster;
  private final Map<String, Object> properties;
  private final PropertyOrigins origins;

  private ApplicationConnection(TestCluster cluster, Map<String, Object> properties, PropertyOrigins origins) {
    this.cluster = cluster;
    this.properties = properties;
    this.origins = origins;
  }

  /** Adds the cluster as a bean, and properties that only those of the test override. */
  static void register(ConfigurableApplicationContext context, MergedContextConfiguration configuration,
      TestCluster cluster, Map<String, Object> properties) {
    // The system properties may name the cluster of another cached context.
    context.getEnvironment().getPropertySources().addBefore(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME,
        new MapPropertySource(SOURCE, properties));
    var beans = context.getBeanFactory();
    // A configuration class may also return its field from a bean method.
    boolean isBean = context.isActive() && beans.getBeanNamesForType(TestCluster.class, true, false).length > 0;
    if (!isBean) beans.registerSingleton("streamkeeperCluster", cluster);
    var origins = new PropertyOrigins(context.getEnvironment(), List.of(configuration.getActiveProfiles()));
    beans.registerSingleton(BEAN, new ApplicationConnection(cluster, properties, origins));
  }

  static boolean exists(ConfigurableApplicationContext context) { return context.getBeanFactory().containsSingleton(BEAN); }

  /** Runs when the application's property sources are known, and before its beans are created. */
  static void complete(ConfigurableApplicationContext context) {
    if (context.getBeanFactory().getSingleton(BEAN) instanceof ApplicationConnection connection) connection.connectClients(context);
  }

  private void connectClients(ConfigurableApplicationContext context) {
    if (cluster.bootstrapServers().isEmpty()) return;
    // With another bootstrapServersProperty, the test has chosen which clients use this cluster.
    if (properties.containsKey("spring.kafka.bootstrap-servers")) {
      context.getEnvironment().getPropertySources().addAfter(SOURCE, clientAddresses());
    }
    var beans = context.getBeanFactory();
    if (properties.containsKey("spring.kafka.properties.ssl.truststore.certificates")) {
      beans.addBeanPostProcessor(new TlsReplacement(cluster, origins, beans));
    }
    if (ClassUtils.isPresent("org.springframework.kafka.core.KafkaAdmin", getClass().getClassLoader())) {
      Object protocol = properties.getOrDefault("spring.kafka.security.protocol", "PLAINTEXT");
      beans.addBeanPostProcessor(new ClientCheck(cluster, protocol.toString()));
    }
  }

  /** Replaces the application's addresses that take precedence over spring.kafka.bootstrap-servers. */
  private MapPropertySource clientAddresses() {
    var addresses = new LinkedHashMap<String, Object>();
    for (String prefix : ClusterProperties.CLIENT_PREFIXES) {
      for (String name : List.of(prefix + "bootstrap-servers", prefix + "properties.bootstrap.servers")) {
        if (properties.containsKey(name) || !origins.isSet(name) || origins.isSetByTest(name)) continue;
        addresses.put(name, cluster.bootstrapServers());
      }
    }
    if (!addresses.isEmpty()) {
      System.err.println("INFO The test cluster's address replaces " + addresses.keySet()
          + ". To keep one, set it in the test's inline properties, or in a profile that @ActiveProfiles selects");
    }
    return new MapPropertySource(SOURCE + "ClientAddresses", addresses) {
      /** A bean, such as a second broker, may have set the placeholder in the application's value by now. */
      @Override
      public Object getProperty(String name) {
        return containsProperty(name) && !origins.isSetByTest(name) ? super.getProperty(name) : null;
      }
    };
  }
}
