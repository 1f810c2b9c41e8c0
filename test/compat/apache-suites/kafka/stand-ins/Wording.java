package suites;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AssertionFailureBuilder;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Streamkeeper has its own error messages. If `assertEquals` fails on a message alone, the test continues, so that its
 * other assertions are still checked. If they all hold, it fails at its end with "Only messages differ".
 */
public class Wording implements AfterEachCallback {
  private static final String SENTENCE = "(?s).*\\p{Alpha} \\p{Alpha}.*";
  /** As a response prints it. */
  private static final String MESSAGE_FIELD = "errorMessage=(null|'.*?')(?=, \\w+=|\\))";
  /** These repeat an assertion until it holds, so it must throw. */
  private static final String RETRY_METHODS = "retry.*|tryUntil.*|waitForCondition|waitUntilTrue";
  private static final List<String> differences = new CopyOnWriteArrayList<>();

  /** Replaces the method of JUnit that throws when `assertEquals` fails. */
  static void failNotEqual(Object expected, Object actual, Object message) {
    AssertionError error = AssertionFailureBuilder.assertionFailure().expected(expected).actual(actual).message(message).build();
    boolean isRetried = Arrays.stream(error.getStackTrace()).anyMatch(frame -> frame.getMethodName().matches(RETRY_METHODS));
    if (isRetried || !differInMessages(expected, actual)) throw error;
    System.err.println("A message differs: " + error.getMessage());
    differences.add(error.getMessage());
  }

  private static boolean differInMessages(Object expected, Object actual) {
    if (expected instanceof String one && actual instanceof String other) return one.matches(SENTENCE) && other.matches(SENTENCE);
    String one = String.valueOf(expected);
    String other = String.valueOf(actual);
    return !one.equals(other) && one.replaceAll(MESSAGE_FIELD, "").equals(other.replaceAll(MESSAGE_FIELD, ""));
  }

  /** JUnit reports an earlier failure of the test instead of this one. */
  @Override public void afterEach(ExtensionContext context) {
    String all = String.join("; ", differences);
    differences.clear();
    if (!all.isEmpty()) throw new AssertionError("Only messages differ: " + all);
  }
}
