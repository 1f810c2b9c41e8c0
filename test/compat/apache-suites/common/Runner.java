package suites;

import java.io.*;
import java.util.*;
import java.util.concurrent.*;
import org.junit.jupiter.api.extension.*;
import org.junit.platform.engine.*;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/**
 * Reads lines of `CLASS METHOD-PATTERN`. For each, it runs the tests, prints one line of JSON per result, and then
 * prints `done`. All other output goes to standard error. The JVM ends when its input is closed.
 */
public class Runner implements TestExecutionListener, BeforeEachCallback {
  private static final PrintStream RESULTS = System.out;
  private static final int MAX_TEXT_LENGTH = 1500;

  static volatile String className;
  /** The instance of the running test. */
  static volatile Object test;
  /** The kind of servers that the running test uses. A stand-in sets it when it starts a server. */
  static volatile String servers;

  /** The servers that the class started before its first test. */
  private String serversOfClass;
  private long startedMs = System.currentTimeMillis();

  @SuppressWarnings("removal")
  public static void main(String[] args) throws IOException {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    System.setIn(InputStream.nullInputStream());
    System.setOut(System.err);
    if (Host.IS_USED) Host.start();
    System.setSecurityManager(new OwnPortsOnly());
    Executor tests = Executors.newSingleThreadExecutor(task -> new Thread(task, "Test worker"));
    input.lines().map(line -> line.split(" ")).forEach(words -> tests.execute(() -> new Runner().run(words[0], words[1])));
    OwnPortsOnly.halt(0);
  }

  private void run(String name, String methods) {
    className = name;
    servers = Host.IS_USED ? "none" : "apache";
    Bridge.missing = null;
    Properties before = (Properties) System.getProperties().clone();
    try {
      // Kafka's jars register a filter that leaves out new and flaky tests.
      LauncherConfig config = LauncherConfig.builder().enablePostDiscoveryFilterAutoRegistration(false).build();
      LauncherFactory.create(config).execute(request(methods), this);
      if (Host.IS_USED) Host.ask("stopAll", "");
    } catch (Throwable error) {
      report("(class)", name, "failed", describe(error));
    }
    System.setProperties(before);
    RESULTS.println("done");
  }

  private static LauncherDiscoveryRequest request(String methods) {
    PostDiscoveryFilter filter = found ->
      FilterResult.includedIf(methodOf(found.getSource()).map(method -> method.matches(methods)).orElse(true));
    return LauncherDiscoveryRequestBuilder.request()
      .selectors(DiscoverySelectors.selectClass(className))
      .filters(filter)
      .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
      .configurationParameter("junit.jupiter.execution.timeout.default", "180 s")
      .build();
  }

  @Override public void beforeEach(ExtensionContext context) {
    test = context.getRequiredTestInstance();
  }

  @Override public void executionStarted(TestIdentifier id) {
    startedMs = System.currentTimeMillis();
    if (!id.isTest()) return;
    if (serversOfClass == null) serversOfClass = servers;
    servers = serversOfClass;
    Bridge.missing = null;
    System.err.println("==== " + nameOf(id));
  }

  @Override public void executionSkipped(TestIdentifier id, String reason) {
    startedMs = System.currentTimeMillis();
    report(nameOf(id), id.getDisplayName(), "skipped", reason);
  }

  @Override public void executionFinished(TestIdentifier id, TestExecutionResult result) {
    test = null;
    String status = switch (result.getStatus()) {
      case SUCCESSFUL -> "passed";
      case ABORTED -> "skipped";
      case FAILED -> "failed";
    };
    if (!id.isTest() && status.equals("passed")) return;
    String internals = Bridge.missing == null ? "" : "[uses " + Bridge.missing + "] ";
    report(nameOf(id), id.getDisplayName(), status, internals + result.getThrowable().map(Runner::describe).orElse(""));
  }

  private void report(String name, String displayName, String status, String message) {
    RESULTS.println(Host.JSON.createObjectNode()
      .put("test", name)
      .put("displayName", oneLine(displayName))
      .put("status", status)
      .put("servers", servers)
      .put("durationMs", System.currentTimeMillis() - startedMs)
      .put("message", oneLine(message)));
  }

  /** Also writes the stack trace to the log. */
  private static String describe(Throwable error) {
    error.printStackTrace();
    return error.toString();
  }

  private static Optional<String> methodOf(Optional<TestSource> source) {
    return source.map(found -> found instanceof MethodSource method ? method.getMethodName() : null);
  }

  private static String nameOf(TestIdentifier id) {
    String last = id.getUniqueIdObject().getLastSegment().getValue();
    return methodOf(id.getSource()).orElse("(class)") + (last.startsWith("#") ? last : "");
  }

  private static String oneLine(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT_LENGTH)).replaceAll("\\s+", " ");
  }
}
