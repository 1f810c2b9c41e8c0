package streamkeeper.testkit.spring;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;
import streamkeeper.testkit.Streamkeeper;

/**
 * Applies the annotations in a context's configuration classes, which are known only after Spring has followed the
 * imports. Listed in spring.factories.
 */
final class ConfigurationCustomizerFactory implements ContextCustomizerFactory {
  private static final String IMPORT_TESTCONTAINERS = "org.springframework.boot.testcontainers.context.ImportTestcontainers";
  /** The bean of Spring's own annotation. */
  private static final String EMBEDDED_KAFKA = "embeddedKafka";

  @Override
  public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
    warnOfJUnitAnnotation(test);
    return new Customizer();
  }

  /** All instances are equal, so they do not affect which classes share a context. */
  private record Customizer() implements ContextCustomizer {
    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      context.addBeanFactoryPostProcessor(beans -> {
        applyAnnotations(context, configuration);
        ApplicationConnection.complete(context);
      });
    }
  }

  private static void applyAnnotations(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
    var clusters = new LinkedHashMap<ContextCustomizer, String>();
    for (Class<?> type : classesOf(context, configuration)) {
      warnOfJUnitAnnotation(type);
      clusters.putAll(clustersOf(type));
    }
    clusters.keySet().removeAll(configuration.getContextCustomizers());
    if (clusters.isEmpty()) return;
    String places = String.join(" and ", clusters.values());
    if (ApplicationConnection.exists(context) || context.getBeanFactory().containsSingleton(EMBEDDED_KAFKA)) {
      System.err.println("WARN The cluster of " + configuration.getTestClass().getName() + " overrides " + places);
      return;
    }
    if (clusters.size() > 1) throw new IllegalStateException("The context has several clusters: keep one of " + places);
    ContextCustomizer cluster = clusters.keySet().iterator().next();
    if (cluster instanceof BrokerCustomizerFactory.Customizer embedded && embedded.settings().clean()) {
      throw new IllegalStateException(places + " cannot clean between tests: move it to the test class or a superclass");
    }
    cluster.customizeContext(context, configuration);
  }

  /** The clusters that a class declares, each with a description for messages. */
  private static Map<ContextCustomizer, String> clustersOf(Class<?> type) {
    var clusters = new LinkedHashMap<ContextCustomizer, String>();
    for (var field : ConnectionCustomizerFactory.fieldsOf(type)) {
      clusters.put(new ConnectionCustomizerFactory.Customizer(field),
          "@StreamkeeperConnection on " + field.getDeclaringClass().getName() + "." + field.getName());
    }
    var settings = BrokerCustomizerFactory.settingsOf(type);
    if (settings != null) {
      clusters.put(new BrokerCustomizerFactory.Customizer(settings), "@EmbeddedStreamkeeper on " + type.getName());
    }
    return clusters;
  }

  /** The classes of the application's beans and initializers, and those that ImportTestcontainers names. */
  private static Set<Class<?>> classesOf(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
    var classes = new LinkedHashSet<Class<?>>(configuration.getContextInitializerClasses());
    for (String bean : context.getBeanFactory().getBeanDefinitionNames()) {
      String name = context.getBeanFactory().getBeanDefinition(bean).getBeanClassName();
      if (name == null || name.startsWith("org.springframework.")) continue;
      try {
        Class<?> type = ClassUtils.getUserClass(ClassUtils.forName(name, context.getClassLoader()));
        // Loads the types of the fields.
        for (Class<?> each = type; each != null; each = each.getSuperclass()) each.getDeclaredFields();
        type.getFields();
        classes.add(type);
      } catch (ClassNotFoundException | LinkageError unusable) {
        // The name is a placeholder, or the class or a field needs an absent library. Spring reports that if it uses the bean.
      }
    }
    var importers = new ArrayList<>(classes);
    importers.add(configuration.getTestClass());
    for (Class<?> importer : importers) {
      MergedAnnotations.from(importer, SearchStrategy.TYPE_HIERARCHY).stream(IMPORT_TESTCONTAINERS)
          .forEach(annotation -> classes.addAll(List.of(annotation.getClassArray("value"))));
    }
    return classes;
  }

  /** It is no error, because the test may pass the address on by itself. */
  private static void warnOfJUnitAnnotation(Class<?> type) {
    if (!TestContextAnnotationUtils.hasAnnotation(type, Streamkeeper.class)) return;
    System.err.println("WARN @Streamkeeper on " + type.getName()
        + " does not connect Spring's clients to its cluster: use @EmbeddedStreamkeeper or @StreamkeeperConnection");
  }
}
