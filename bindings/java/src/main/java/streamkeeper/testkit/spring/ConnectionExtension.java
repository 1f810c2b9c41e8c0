package streamkeeper.testkit.spring;

import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Reports a {@link StreamkeeperConnection} outside Spring. That is no error: plain tests may share a base class with it. */
final class ConnectionExtension implements BeforeAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    boolean hasSpring = getClass().getResource("/org/springframework/test/context/TestContext.class") != null;
    if (hasSpring && BrokerExtension.usesSpring(context)) return;
    System.err.println("WARN @StreamkeeperConnection connects nothing in " + context.getRequiredTestClass().getName()
        + ": add @SpringBootTest, or give the cluster's client().properties() to your clients");
  }
}
