package suites;

import javax.security.auth.login.Configuration;
import org.junit.jupiter.api.extension.*;

/** The SASL tests expect a new JVM, which has not read a JAAS file yet. */
public class ResetLogins implements BeforeAllCallback {
  @Override public void beforeAll(ExtensionContext context) {
    Configuration.setConfiguration(null);
  }
}
