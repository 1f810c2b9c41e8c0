package streamkeeper.testkit.spring;

import java.util.HashMap;
import java.util.List;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Adds the cluster of {@link EmbeddedStreamkeeper} to an application context. Listed in spring.factories. */
final class BrokerCustomizerFactory implements ContextCustomizerFactory {
  @Override
  public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
    var settings = settingsOf(test);
    return settings == null ? null : new Customizer(settings);
  }

  /** The annotation that applies to a test class, or null. */
  static EmbeddedStreamkeeper settingsOf(Class<?> test) {
    var settings = TestContextAnnotationUtils.findMergedAnnotation(test, EmbeddedStreamkeeper.class);
    if (settings == null) return null;
    String remedy = "@EmbeddedStreamkeeper needs the dependency spring-kafka-test, version 3.1 or later";
    try {
      if (!EmbeddedKafkaBroker.class.isInterface()) throw new IllegalStateException(remedy);
    } catch (NoClassDefFoundError error) {
      throw new IllegalStateException(remedy, error);
    }
    if (settings.clean() && MergedAnnotations.from(test.getAnnotations()).isPresent("org.junit.runner.RunWith")) {
      throw new IllegalStateException("clean = true needs JUnit 5: call TestCluster.prepareForTest() in @Before");
    }
    return settings;
  }

  /** Part of the context's cache key, so classes share a context only if their annotations are equal. */
  record Customizer(EmbeddedStreamkeeper settings) implements ContextCustomizer {
    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      var broker = AnnotatedBroker.start(settings, context.getEnvironment()::resolvePlaceholders);
      var properties = new HashMap<>(broker.addresses);
      if (settings.security().length > 0) properties.putAll(ClusterProperties.security(broker.cluster()));
      ApplicationConnection.register(context, configuration, broker.cluster(), properties);
      var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
      beans.registerSingleton(EmbeddedKafkaBroker.BEAN_NAME, broker);
      // Registered first, so that it stops after the application's clients.
      beans.registerDisposableBean(EmbeddedKafkaBroker.BEAN_NAME, broker);
    }
  }
}
