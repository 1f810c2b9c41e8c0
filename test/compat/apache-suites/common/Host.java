package suites;

import com.fasterxml.jackson.databind.*;
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;

/** The connection to host/main.ts, the Node process that runs Streamkeeper's servers. */
class Host {
  /** False if the tests run on Apache's own servers. */
  static final boolean IS_USED = System.getProperty("suites.host") != null;
  static final ObjectMapper JSON = new ObjectMapper();

  private static final AtomicInteger lastId = new AtomicInteger();
  private static final Map<Integer, CompletableFuture<JsonNode>> pending = new ConcurrentHashMap<>();
  private static PrintStream requests;

  static void start() throws IOException {
    Process node = new ProcessBuilder(System.getProperty("suites.node"), System.getProperty("suites.host"))
      .redirectError(ProcessBuilder.Redirect.INHERIT)
      .start();
    requests = new PrintStream(node.getOutputStream(), true, StandardCharsets.UTF_8);
    Thread reader = new Thread(() -> readResponses(node), "suites-host");
    reader.setDaemon(true);
    reader.start();
    // The first request starts the thread for timeouts, which a test would otherwise report as leaked.
    ask("stopAll", "");
  }

  private static void readResponses(Process node) {
    try (BufferedReader lines = node.inputReader(StandardCharsets.UTF_8)) {
      for (String line; (line = lines.readLine()) != null; ) {
        JsonNode response = JSON.readTree(line);
        pending.remove(response.get("id").asInt()).complete(response);
      }
      System.err.println("The host process has ended.");
    } catch (IOException | RuntimeException error) {
      error.printStackTrace();
    }
    OwnPortsOnly.halt(3);
  }

  /** Calls an operation for the named server. `fields` are further keys and values of the request, alternating. */
  static JsonNode ask(String operation, String name, Object... fields) {
    int id = lastId.incrementAndGet();
    Map<Object, Object> request = new HashMap<>(Map.of("id", id, "op", operation, "name", name));
    for (int i = 0; i < fields.length; i += 2) request.put(fields[i], fields[i + 1]);
    CompletableFuture<JsonNode> future = new CompletableFuture<>();
    pending.put(id, future);
    requests.println(JSON.valueToTree(request).toString());
    JsonNode response = future.orTimeout(120, TimeUnit.SECONDS).join();
    if (response.has("error")) throw new IllegalStateException("Streamkeeper: " + response.get("error").asText());
    return response.get("value");
  }

  /** Starts an empty standalone ZooKeeper server for brokers, and returns its port. */
  static int startZooKeeper(String name) throws IOException {
    int port = Ports.next();
    Path dir = Files.createTempDirectory("zookeeper");
    Path file = Files.write(dir.resolve("zoo.cfg"), List.of(
      "dataDir=" + dir,
      "clientPort=" + port,
      "clientPortAddress=127.0.0.1",
      "admin.enableServer=false",
      "forceSync=no",
      "preAllocSize=64"));
    ask("zookeeper", name, "file", file.toString(), "properties", Map.of());
    return port;
  }

  /** The system properties whose names match the pattern. */
  static Map<String, String> properties(String pattern) {
    Map<String, String> found = new HashMap<>();
    for (String key : System.getProperties().stringPropertyNames()) {
      if (key.matches(pattern)) found.put(key, System.getProperty(key));
    }
    return found;
  }
}
