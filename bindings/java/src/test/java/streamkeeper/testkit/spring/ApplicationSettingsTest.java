package streamkeeper.testkit.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import streamkeeper.testkit.ClusterSecurity;
import streamkeeper.testkit.ListenerProtocol;
import streamkeeper.testkit.TestCluster;

/** Which settings the cluster replaces: those of the application, and not those of the test. */
class ApplicationSettingsTest {
  private static final TestCluster CLUSTER =
      TestCluster.builder().security(ClusterSecurity.of(ListenerProtocol.SSL).user("shop").user("billing")).start();

  @Import({SslAutoConfiguration.class, BootKafka.class})
  static class Application {}

  static class Settings implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    static Map<String, Object> application;
    static Map<String, Object> test;

    @Override
    public void initialize(ConfigurableApplicationContext context) {
      var sources = context.getEnvironment().getPropertySources();
      sources.addLast(new SystemEnvironmentPropertySource("application-systemEnvironment", application));
      sources.addFirst(new MapPropertySource("test", test));
    }
  }

  static class Connected {
    @StreamkeeperConnection static TestCluster kafka = CLUSTER;
  }

  @SpringJUnitConfig(classes = Application.class, initializers = Settings.class)
  static class Secured extends Connected {}

  @SpringJUnitConfig(classes = Application.class, initializers = Settings.class)
  @EmbeddedStreamkeeper
  static class Plaintext {}

  @SpringBootTest(classes = Application.class, properties = "spring.main.banner-mode=off")
  @ActiveProfiles("untrusting")
  static class WithProfile extends Connected {}

  static class OtherClusterClients {
    private static final Map<String, Object> CONFIG = Map.of("bootstrap.servers", "other");

    @Bean
    DefaultKafkaProducerFactory<String, String> sharedFactory() { return new DefaultKafkaProducerFactory<>(CONFIG); }

    @Bean
    KafkaTemplate<String, String> sharingTemplate(DefaultKafkaProducerFactory<String, String> factory) {
      return new KafkaTemplate<>(factory);
    }

    @Bean
    KafkaTemplate<String, String> inlineTemplate() { return new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(CONFIG)); }

    @Bean
    ConcurrentKafkaListenerContainerFactory<String, String> inlineListeners() {
      var listeners = new ConcurrentKafkaListenerContainerFactory<String, String>();
      listeners.setConsumerFactory(new DefaultKafkaConsumerFactory<String, String>(CONFIG));
      return listeners;
    }
  }

  @SpringJUnitConfig(OtherClusterClients.class)
  static class WithOtherCluster extends Connected {}

  @AfterAll
  static void stop() { CLUSTER.close(); }

  private static LoadedContext load(Class<?> type, Map<String, Object> application, Map<String, Object> test) {
    Settings.application = application;
    Settings.test = test;
    return LoadedContext.of(type);
  }

  private static Map<String, Object> tlsOf(Map<String, Object> config) {
    var tls = new HashMap<>(config);
    tls.keySet().removeIf(key -> !key.startsWith("ssl."));
    return tls;
  }

  private static void assertConnects(Map<String, Object> config) throws Exception {
    try (var admin = Admin.create(config)) {
      assertEquals(1, admin.describeCluster().nodes().get().size());
    }
  }

  @Test
  void theClustersCertificatesReplaceTheApplicationsInEachForm() {
    Map<String, Object> application = Map.of(
        "SPRING_KAFKA_SSL_TRUSTSTORELOCATION", "classpath:absent.jks",
        "spring.kafka.ssl.trustStorePassword", "${store.password}",
        "spring.kafka.properties.ssl.keystore.location", "absent.jks",
        "spring.kafka.properties[ssl.key.password]", "secret",
        "spring.kafka.producer.ssl.key-store-type", "JKS",
        "spring.kafka.producer.properties.ssl.truststore.certificates", "company",
        "spring.kafka.consumer.ssl.bundle", "absent");
    try (var context = load(Secured.class, application, Map.of("store.password", "unused"))) {
      assertEquals(tlsOf(CLUSTER.client().properties()), tlsOf(context.producer()));
      assertEquals(tlsOf(CLUSTER.client().properties()), tlsOf(context.consumer()));
      assertTrue(context.output().contains("spring.kafka.consumer.ssl.bundle"), context.output());
      assertFalse(context.output().contains("WARN"), context.output());
    }
  }

  @Test
  void certificatesAndLoginsThatWereChosenRemain() {
    try (var context = load(Secured.class, Map.of("spring.kafka.consumer.properties.sasl.jaas.config", "billing"),
        Map.of("spring.kafka.properties.ssl.truststore.certificates", "wrong"))) {
      assertEquals("wrong", context.producer().get("ssl.truststore.certificates"));
      assertEquals("billing", context.consumer().get("sasl.jaas.config"));
    }
  }

  @Test
  void theCertificatesOfATestProfileRemain() {
    try (var context = LoadedContext.of(WithProfile.class)) {
      assertEquals("wrong", context.producer().get("ssl.truststore.certificates"));
      assertEquals(CLUSTER.client().tls().ca(), context.consumer().get("ssl.truststore.certificates"));
    }
  }

  @Test
  void storeFilesFromTheTestReplaceTheClustersCertificates(@TempDir Path directory) throws Exception {
    var files = CLUSTER.client().user("billing").writeCertificates(directory, "secret");
    Map<String, Object> application = Map.of(
        "spring.kafka.ssl.trust-store-location", "${trust.store}",
        "spring.kafka.ssl.trust-store-password", "secret",
        "spring.kafka.consumer.ssl.key-store-password", "secret");
    try (var context = load(Secured.class, application, Map.of("trust.store", files.trustStore().toUri().toString(),
        "spring.kafka.consumer.ssl.key-store-location", files.keyStore().toUri().toString()))) {
      assertEquals(files.trustStore().toString(), context.producer().get("ssl.truststore.location"));
      assertEquals(files.keyStore().toString(), context.consumer().get("ssl.keystore.location"));
      assertConnects(context.producer());
      assertConnects(context.consumer());
    }
  }

  @Test
  void aBundleThatTrustsTheClusterRemains(@TempDir Path directory) throws IOException {
    Path authority = CLUSTER.client().writeCertificates(directory).ca();
    assertEquals(CLUSTER.client().tls().ca(), Files.readString(authority));
    try (var context = load(Secured.class, Map.of("spring.kafka.ssl.bundle", "own",
        "spring.ssl.bundle.pem.own.truststore.certificate", authority.toUri().toString()), Map.of())) {
      assertTrue(context.producer().containsKey("ssl.engine.factory.class"));
    }
  }

  @Test
  void eachFactoryWithAnotherAddressIsReportedOnceEvenIfItIsNotABean() {
    try (var context = LoadedContext.of(WithOtherCluster.class)) {
      var reported = context.output().lines().filter(line -> line.startsWith("WARN"))
          .map(line -> line.replaceFirst("WARN The bean (.*) connects to other,.*", "$1")).sorted().toList();
      assertEquals(List.of("inlineListeners", "inlineTemplate", "sharedFactory"), reported);
    }
  }

  @Test
  void onlyAnAddressFromTheTestRemainsAndItIsReported() {
    try (var context = load(Plaintext.class, Map.of("spring.kafka.producer.bootstrap-servers[0]", "production",
        "spring.kafka.consumer.bootstrap-servers", "${second.cluster}"), Map.of("second.cluster", "second"))) {
      assertEquals(List.of(context.bean(TestCluster.class).bootstrapServers()), context.producer().get("bootstrap.servers"));
      assertEquals(List.of("second"), context.consumer().get("bootstrap.servers"));
      assertTrue(context.output().contains("WARN The bean kafkaConsumerFactory connects to [second]"), context.output());
    }
  }
}
