package streamkeeper.testkit;

import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link Streamkeeper}. A cluster belongs to the test or class that first asks for it. */
final class ClusterExtension
    implements ParameterResolver, BeforeAllCallback, BeforeEachCallback, AfterTestExecutionCallback {
  private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(Streamkeeper.class);

  /** JUnit closes an AutoCloseable from 5.13 on, and a CloseableResource before that. */
  @SuppressWarnings("deprecation")
  private record Lease(TestCluster cluster) implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    public void close() { cluster.close(); }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TestCluster.class;
  }

  @Override
  @SuppressWarnings("deprecation") // Only JUnit 6 has the replacement.
  public TestCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return context.getStore(NAMESPACE)
        .getOrComputeIfAbsent(annotation(context), ClusterExtension::start, Lease.class).cluster();
  }

  /** A nested class adds its own data to that of the enclosing class. */
  @Override
  public void beforeAll(ExtensionContext context) {
    context.getParent().stream().flatMap(ClusterExtension::inScope)
        .forEach(cluster -> ClusterLifecycle.beginClass(cluster, context, annotation(context).isolateClasses()));
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    inScope(context).forEach(TestCluster::prepareForTest);
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    if (context.getExecutionException().isPresent()) {
      inScope(context).forEach(cluster -> ClusterLifecycle.reportFailure(cluster, context.getExecutionException().get()));
    } else if (existing(context, annotation(context)).isEmpty()
        && AnnotationSupport.isAnnotated(context.getElement(), Streamkeeper.class)) {
      throw new StreamkeeperException("@Streamkeeper on this method had no effect: add a TestCluster parameter", null);
    }
  }

  /** A test with its own annotation can still use the cluster of its class, through a field. */
  private static Stream<TestCluster> inScope(ExtensionContext context) {
    return Stream.iterate(context, Objects::nonNull, each -> each.getParent().orElse(null))
        .flatMap(each -> AnnotationSupport.findAnnotation(each.getElement(), Streamkeeper.class).stream()).distinct()
        .flatMap(settings -> existing(context, settings).stream());
  }

  private static Optional<TestCluster> existing(ExtensionContext context, Streamkeeper settings) {
    return Optional.ofNullable(context.getStore(NAMESPACE).get(settings, Lease.class)).map(Lease::cluster);
  }

  private static Streamkeeper annotation(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), Streamkeeper.class)
        .orElseGet(() -> annotation(context.getParent().orElseThrow()));
  }

  private static Lease start(Streamkeeper settings) {
    var builder = TestCluster.builder().brokers(settings.brokers()).zookeeper(settings.zookeeper())
        .topics(settings.topics()).brokerProperties(settings.config());
    // Defaults are left out, because ZooKeeper alone refuses the options of brokers.
    if (settings.partitions() != 1) builder.partitions(settings.partitions());
    if (settings.firstBrokerId() != 1) builder.firstBrokerId(settings.firstBrokerId());
    if (!settings.assertionTimeout().isEmpty()) builder.set("assertionTimeout", settings.assertionTimeout());
    if (!settings.containerHost().isEmpty()) builder.containerHost(settings.containerHost());
    if (settings.keepProtectedZnodes()) builder.keepProtectedZnodes();
    ClusterSecurity.from(settings.security()).ifPresent(builder::security);
    var cluster = builder.start();
    ClusterLifecycle.beginTest(cluster);
    return new Lease(cluster);
  }
}
