package suites;

import java.util.*;
import org.junit.jupiter.api.extension.*;

/** Skips the variants of a test that would get the same servers as an earlier variant. */
public class SkipDuplicates implements ExecutionCondition {
  private final Set<String> ranWithIsolatedController = new HashSet<>();

  @Override public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    String name = context.getDisplayName();
    String method = context.getTestMethod().toString();
    if (name.contains("Raft-Isolated")) ranWithIsolatedController.add(method);
    boolean isDuplicate = name.contains("Raft-Combined") && ranWithIsolatedController.contains(method)
      // This variant differs only in a Java class of the broker.
      || context.getUniqueId().matches(".*ShareFetchAcknowledge.*#2]");
    return isDuplicate ? ConditionEvaluationResult.disabled("same servers") : ConditionEvaluationResult.enabled("");
  }
}
