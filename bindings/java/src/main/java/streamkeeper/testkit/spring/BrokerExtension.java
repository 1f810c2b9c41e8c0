package streamkeeper.testkit.spring;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.List;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import streamkeeper.testkit.ClusterLifecycle;
import streamkeeper.testkit.TestCluster;

/** The steps of {@link EmbeddedStreamkeeper} around each test, and the cluster of a class without a context. */
final class BrokerExtension implements BeforeAllCallback, BeforeEachCallback,
    AfterTestExecutionCallback, InvocationInterceptor, ParameterResolver {
  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(BrokerExtension.class));
  }

  private static EmbeddedStreamkeeper settings(ExtensionContext context) {
    return BrokerCustomizerFactory.settingsOf(context.getRequiredTestClass());
  }

  static boolean usesSpring(ExtensionContext context) {
    return AnnotationSupport.findRepeatableAnnotations(context.getTestClass(), ExtendWith.class).stream()
        .anyMatch(extensions -> List.of(extensions.value()).contains(SpringExtension.class))
        || context.getParent().filter(BrokerExtension::usesSpring).isPresent();
  }

  private static boolean ownsBroker(ExtensionContext context) {
    return settings(context) != null && !usesSpring(context);
  }

  @SuppressWarnings("deprecation") // Only JUnit 6 has the replacement.
  private static StreamkeeperBroker broker(ExtensionContext context) {
    if (usesSpring(context)) {
      return SpringExtension.getApplicationContext(context).getBean(EmbeddedKafkaBroker.BEAN_NAME, StreamkeeperBroker.class);
    }
    return store(context).getOrComputeIfAbsent(settings(context), ClassBroker::new, ClassBroker.class).broker;
  }

  /**
   * Runs before each step in which a class can create its data. It does not load the application context, which may
   * depend on something that a BeforeAll method or another extension has yet to start.
   * A step that is not part of the class's own setup counts only if classes are isolated.
   */
  private static void beforeSetup(ExtensionContext context, boolean isClassSetup) {
    if (settings(context) == null) return;
    if (ownsBroker(context)) broker(context);
    if (!isClassSetup && !settings(context).isolateClasses()) return;
    if (!settings(context).clean() || (usesSpring(context) && !hasApplicationContext(context))) return;
    ClusterLifecycle.beginClass(broker(context).cluster(), context, settings(context).isolateClasses());
  }

  @SuppressWarnings("deprecation") // Only JUnit 6 has the replacement.
  private static boolean hasApplicationContext(ExtensionContext context) {
    Class<?> test = context.getRequiredTestClass();
    return store(context).getOrComputeIfAbsent(test, key -> new TestContextManager(test), TestContextManager.class)
        .getTestContext().hasApplicationContext();
  }

  @Override
  public void beforeAll(ExtensionContext context) { beforeSetup(context, false); }

  @Override
  public void interceptBeforeAllMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> method,
      ExtensionContext context) throws Throwable {
    beforeSetup(context, true);
    invocation.proceed();
  }

  @Override
  public <T> T interceptTestClassConstructor(Invocation<T> invocation,
      ReflectiveInvocationContext<Constructor<T>> constructor, ExtensionContext context) throws Throwable {
    beforeSetup(context, context.getTestInstanceLifecycle().orElse(null) == Lifecycle.PER_CLASS);
    return invocation.proceed();
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    if (settings(context) == null) return;
    var broker = broker(context);
    System.getProperties().putAll(broker.addresses);
    if (settings(context).clean()) {
      ClusterLifecycle.beginClass(broker.cluster(), context, settings(context).isolateClasses());
      broker.prepareForTest();
    } else {
      ClusterLifecycle.beginTest(broker.cluster());
    }
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    if (context.getExecutionException().isEmpty() || settings(context) == null) return;
    ClusterLifecycle.reportFailure(broker(context).cluster(), context.getExecutionException().get());
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return ownsBroker(context)
        && List.of(EmbeddedKafkaBroker.class, StreamkeeperBroker.class, TestCluster.class).contains(type);
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TestCluster.class ? broker(context).cluster() : broker(context);
  }
}
