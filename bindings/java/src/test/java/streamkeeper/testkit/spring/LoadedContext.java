package streamkeeper.testkit.spring;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;

/** The application context of a test class, and what loading it wrote to standard error. */
record LoadedContext(TestContext context, String output) implements AutoCloseable {
  static LoadedContext of(Class<?> test) {
    var original = System.err;
    var output = new ByteArrayOutputStream();
    System.setErr(new PrintStream(output));
    try {
      var context = new TestContextManager(test).getTestContext();
      context.getApplicationContext();
      return new LoadedContext(context, output.toString());
    } finally {
      System.setErr(original);
    }
  }

  <T> T bean(Class<T> type) { return context.getApplicationContext().getBean(type); }

  String property(String name) { return context.getApplicationContext().getEnvironment().getProperty(name); }

  Map<String, Object> producer() { return ((ProducerFactory<?, ?>) bean(ProducerFactory.class)).getConfigurationProperties(); }

  Map<String, Object> consumer() { return ((ConsumerFactory<?, ?>) bean(ConsumerFactory.class)).getConfigurationProperties(); }

  @Override
  public void close() { context.markApplicationContextDirty(null); }
}
