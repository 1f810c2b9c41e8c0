package suites;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Reuses the TLS keys of earlier tests, because generating them takes most of a test's time. Within a test, all differ. */
public class KeyPairs implements AfterEachCallback {
  private static final Map<String, KeyPair> generated = new HashMap<>();
  private static int usedByTest;

  static synchronized KeyPair next(String algorithm) throws GeneralSecurityException, IOException {
    String id = algorithm + "/" + usedByTest++;
    if (!generated.containsKey(id)) generated.put(id, generate(algorithm));
    return generated.get(id);
  }

  /** Node does this several times faster than a JVM without its optimizing compiler. */
  private static KeyPair generate(String algorithm) throws GeneralSecurityException, IOException {
    if (!algorithm.equals("RSA")) return KeyPairGenerator.getInstance(algorithm).generateKeyPair();
    JsonNode keys = Host.ask("rsaKeyPair", "");
    KeyFactory factory = KeyFactory.getInstance(algorithm);
    return new KeyPair(
      factory.generatePublic(new X509EncodedKeySpec(keys.get("publicKey").binaryValue())),
      factory.generatePrivate(new PKCS8EncodedKeySpec(keys.get("privateKey").binaryValue())));
  }

  @Override public void afterEach(ExtensionContext context) {
    synchronized (KeyPairs.class) {
      usedByTest = 0;
    }
  }
}
