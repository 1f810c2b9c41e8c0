package streamkeeper.testkit.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ReflectionUtils;
import streamkeeper.testkit.TestCluster;

/** Implements {@link StreamkeeperConnection}. Listed in spring.factories. */
final class ConnectionCustomizerFactory implements ContextCustomizerFactory {
  @Override
  public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
    var fields = fieldsOf(test);
    if (fields.isEmpty()) return null;
    if (fields.size() > 1 || TestContextAnnotationUtils.hasAnnotation(test, EmbeddedStreamkeeper.class)) {
      throw new IllegalStateException(
          test.getName() + " has several clusters: keep one @StreamkeeperConnection or @EmbeddedStreamkeeper");
    }
    return new Customizer(fields.iterator().next());
  }

  /** Includes the fields of superclasses, interfaces and enclosing classes. */
  static Set<Field> fieldsOf(Class<?> type) {
    var fields = new HashSet<Field>();
    ReflectionUtils.doWithFields(type, fields::add, field -> field.isAnnotationPresent(StreamkeeperConnection.class));
    for (Field field : type.getFields()) {
      if (field.isAnnotationPresent(StreamkeeperConnection.class)) fields.add(field);
    }
    if (TestContextAnnotationUtils.searchEnclosingClass(type)) fields.addAll(fieldsOf(type.getEnclosingClass()));
    return fields;
  }

  /** Part of the context's cache key, so classes share a context only if they inherit the same field. */
  record Customizer(Field field) implements ContextCustomizer {
    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      ReflectionUtils.makeAccessible(field);
      Object value = Modifier.isStatic(field.getModifiers()) ? ReflectionUtils.getField(field, null) : null;
      if (!(value instanceof TestCluster cluster)) {
        throw new IllegalStateException("@StreamkeeperConnection needs a static field that holds a TestCluster: " + field);
      }
      var properties = new HashMap<>(ClusterProperties.otherServers(cluster));
      if (!cluster.bootstrapServers().isEmpty()) {
        properties.putAll(ClusterProperties.bootstrapServers(cluster));
        properties.putAll(ClusterProperties.security(cluster));
      }
      ApplicationConnection.register(context, configuration, cluster, properties);
    }
  }
}
