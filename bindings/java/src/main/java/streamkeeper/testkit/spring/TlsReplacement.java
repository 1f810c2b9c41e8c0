package streamkeeper.testkit.spring;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import streamkeeper.testkit.TestCluster;

/**
 * Removes the application's trust stores, key stores and SSL bundles from Spring Boot's KafkaProperties, so that the
 * cluster's certificates apply. A property source cannot do this: Kafka refuses even an empty location beside
 * certificates. It uses reflection, because Spring Boot is optional, and the class has another package in version 4.
 */
final class TlsReplacement implements BeanPostProcessor {
  /** A setting's name in KafkaProperties.Ssl, and in Kafka. */
  private record Setting(String boot, String kafka) {}

  private record Store(Setting location, Setting type, Setting password, List<Setting> contents) {}

  /** The common settings, or those of one kind of client. */
  private record Scope(BeanWrapper bean, String prefix) {
    /** Null also if this kind of client, or this version of Spring Boot, has no such setting. */
    Object get(String name) { return bean.isReadableProperty(path(name)) ? bean.getPropertyValue(path(name)) : null; }

    void unset(String name) { bean.setPropertyValue(path(name), null); }

    @SuppressWarnings("unchecked")
    Map<String, String> properties() { return (Map<String, String>) get("properties"); }

    private String path(String name) { return prefix.substring(COMMON.length()) + name; }
  }

  private static final String COMMON = "spring.kafka.";
  private static final String AUTHORITY = "ssl.truststore.certificates";
  private static final Setting KEY_PASSWORD = new Setting("keyPassword", "ssl.key.password");
  private static final List<Store> STORES = List.of(
      new Store(new Setting("trustStoreLocation", "ssl.truststore.location"),
          new Setting("trustStoreType", "ssl.truststore.type"),
          new Setting("trustStorePassword", "ssl.truststore.password"),
          List.of(new Setting("trustStoreCertificates", AUTHORITY))),
      new Store(new Setting("keyStoreLocation", "ssl.keystore.location"),
          new Setting("keyStoreType", "ssl.keystore.type"),
          new Setting("keyStorePassword", "ssl.keystore.password"),
          List.of(new Setting("keyStoreKey", "ssl.keystore.key"), KEY_PASSWORD,
              new Setting("keyStoreCertificateChain", "ssl.keystore.certificate.chain"))));

  private final TestCluster cluster;
  private final Map<String, Object> clusterSettings;
  private final PropertyOrigins origins;
  private final BeanFactory beans;
  private final Set<String> replaced = new TreeSet<>();

  TlsReplacement(TestCluster cluster, PropertyOrigins origins, BeanFactory beans) {
    this.cluster = cluster;
    this.clusterSettings = cluster.client().properties();
    this.origins = origins;
    this.beans = beans;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    String type = bean.getClass().getName();
    if (!type.startsWith("org.springframework.boot.") || !type.endsWith(".KafkaProperties")) return bean;
    var common = new Scope(new BeanWrapperImpl(bean), COMMON);
    // The application may bind a second instance to another prefix.
    if (!name.startsWith("spring.kafka-") && !hasClusterValue(common, AUTHORITY)) return bean;
    List<Scope> scopes = ClusterProperties.CLIENT_PREFIXES.stream().map(prefix -> new Scope(common.bean(), prefix))
        .filter(scope -> scope.equals(common) || usesCluster(scope)).toList();
    for (Store store : STORES) {
      if (scopes.stream().anyMatch(scope -> isSetByTest(scope, store.location()))) useFileOfTest(common, scopes, store);
      else scopes.forEach(scope -> removeStore(scope, store));
    }
    scopes.forEach(this::removeBundle);
    if (!replaced.isEmpty()) System.err.println("INFO The test cluster's certificates replace " + replaced);
    return bean;
  }

  private boolean usesCluster(Scope scope) {
    Object servers = scope.get("bootstrapServers");
    return servers == null || ClientCheck.isAddressOf(cluster, servers);
  }

  private boolean hasClusterValue(Scope scope, String key) {
    return clusterSettings.containsKey(key) && clusterSettings.get(key).equals(scope.properties().get(key));
  }

  private boolean isSetByTest(Scope scope, Setting setting) {
    return origins.isSetByTest(scope.prefix() + "ssl." + setting.boot())
        || origins.isSetByTest(scope.prefix() + "properties." + setting.kafka());
  }

  private void removeStore(Scope scope, Store store) {
    remove(scope, store.location());
    remove(scope, store.password());
    boolean hasContentsOfTest = store.contents().stream().anyMatch(setting -> setting != KEY_PASSWORD && isSetByTest(scope, setting));
    if (!hasContentsOfTest) store.contents().forEach(setting -> remove(scope, setting));
    if (!hasContentsOfTest || clusterSettings.containsKey(store.type().kafka())) remove(scope, store.type());
  }

  private void remove(Scope scope, Setting setting) {
    unset(scope, "ssl." + setting.boot());
    String key = setting.kafka();
    if (hasClusterValue(scope, key) || scope.properties().remove(key) == null) return;
    replaced.add(scope.prefix() + "properties." + key);
    if (clusterSettings.get(key) instanceof String value && scope.prefix().equals(COMMON)) scope.properties().put(key, value);
  }

  private void unset(Scope scope, String name) {
    if (scope.get(name) == null) return;
    scope.unset(name);
    replaced.add(scope.prefix() + name);
  }

  /** Leaves the cluster's store only to the clients for which the test names no file. */
  private void useFileOfTest(Scope common, List<Scope> scopes, Store store) {
    if (!clusterSettings.containsKey(store.type().kafka())) return;
    boolean isForAll = isSetByTest(common, store.location());
    List<Scope> others = scopes.stream().filter(scope -> !isSetByTest(scope, store.location())).toList();
    others.forEach(scope -> removeStore(scope, store));
    for (Setting setting : Stream.concat(Stream.of(store.type()), store.contents().stream()).toList()) {
      String key = setting.kafka();
      if (!hasClusterValue(common, key)) continue;
      String value = common.properties().remove(key);
      if (isForAll) continue;
      others.stream().filter(scope -> !scope.equals(common)).forEach(scope -> scope.properties().putIfAbsent(key, value));
    }
    String type = store.type().kafka();
    origins.valueOf(COMMON + "properties." + type).ifPresent(value -> common.properties().put(type, value));
  }

  private void removeBundle(Scope scope) {
    if (!(scope.get("ssl.bundle") instanceof String bundle) || origins.isSetByTest(scope.prefix() + "ssl.bundle")) return;
    boolean isFilledByTest = Stream.of("truststore", "keystore").anyMatch(store ->
        origins.isSetByTest("spring.ssl.bundle.pem." + bundle + "." + store + ".certificate")
            || origins.isSetByTest("spring.ssl.bundle.jks." + bundle + "." + store + ".location"));
    if (!isFilledByTest && !trustsCluster(bundle)) unset(scope, "ssl.bundle");
  }

  /** True if the test has written the bundle's files, or has registered the bundle in code. */
  private boolean trustsCluster(String name) {
    try {
      Class<?> registry = Class.forName("org.springframework.boot.ssl.SslBundles");
      Object bundle = registry.getMethod("getBundle", String.class).invoke(beans.getBean(registry), name);
      var pem = new ByteArrayInputStream(clusterSettings.get(AUTHORITY).toString().getBytes(US_ASCII));
      return new BeanWrapperImpl(bundle).getPropertyValue("stores.trustStore") instanceof KeyStore store
          && store.getCertificateAlias(CertificateFactory.getInstance("X.509").generateCertificate(pem)) != null;
    } catch (ReflectiveOperationException | BeansException | GeneralSecurityException unreadable) {
      // The files of a production bundle are usually absent.
      return false;
    }
  }
}
