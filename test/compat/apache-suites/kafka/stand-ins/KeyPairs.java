package suites;

import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Reuses the TLS keys of earlier tests, because generating them takes most of a test's time. Within a test, all differ. */
public class KeyPairs implements AfterEachCallback {
  private static final Map<String, KeyPair> generated = new HashMap<>();
  private static int usedByTest;

  static synchronized KeyPair next(String algorithm) throws NoSuchAlgorithmException {
    String id = algorithm + "/" + usedByTest++;
    if (!generated.containsKey(id)) {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
      generator.initialize(algorithm.equals("EC") ? 256 : 2048);
      generated.put(id, generator.generateKeyPair());
    }
    return generated.get(id);
  }

  @Override public void afterEach(ExtensionContext context) {
    synchronized (KeyPairs.class) {
      usedByTest = 0;
    }
  }
}
