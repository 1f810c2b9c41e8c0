import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Starts Streamkeeper once per test run, for parameters of type {@link Servers}. The command must be on PATH. */
public final class StreamkeeperExtension implements ParameterResolver {
  private static final List<String> COMMAND = List.of(
      "streamkeeper", "start", "--json", "--stop-on-stdin-close", "--memory", "--no-console", "--no-metrics",
      "--kafka-port", "0", "--zookeeper-port", "0", "--schema-registry-port", "0");
  private static final int TIMEOUT_SECONDS = 60;

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Servers.class;
  }

  @Override
  public Servers resolveParameter(ParameterContext parameter, ExtensionContext context) {
    // JUnit closes the values of the root store after the last test.
    return context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL)
        .getOrComputeIfAbsent(Servers.class, key -> start(), Servers.class);
  }

  private static Servers start() {
    try {
      return new Servers();
    } catch (IOException | InterruptedException error) {
      throw new ParameterResolutionException("Streamkeeper did not start: " + error.getMessage(), error);
    }
  }

  /** JUnit closes an AutoCloseable from 5.13 on, and a CloseableResource before that. */
  @SuppressWarnings("deprecation")
  public static final class Servers implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    private final Path log = Files.createTempFile("streamkeeper", ".log");
    private final Process process;
    private final String readyLine;

    private Servers() throws IOException, InterruptedException {
      log.toFile().deleteOnExit();
      List<String> command = new ArrayList<>(COMMAND);
      // On Windows, npm installs the command as streamkeeper.cmd.
      if (System.getProperty("os.name").startsWith("Windows")) command.addAll(0, List.of("cmd", "/c"));
      process = new ProcessBuilder(command).redirectError(log.toFile()).start();
      readyLine = CompletableFuture.supplyAsync(() -> process.inputReader(UTF_8).lines().findFirst().orElse(""))
          .completeOnTimeout("no ready line in " + TIMEOUT_SECONDS + " s", TIMEOUT_SECONDS, SECONDS)
          .join();
      if (!readyLine.contains("\"bootstrapServers\":")) {
        close();
        throw new IOException(readyLine + "\n" + new String(Files.readAllBytes(log), UTF_8));
      }
    }

    /** An address from the ready line: bootstrapServers, zookeeperConnect or schemaRegistryUrl. */
    public String get(String key) {
      Matcher value = Pattern.compile("\"" + key + "\":\"([^\"]*)\"").matcher(readyLine);
      if (!value.find()) throw new IllegalArgumentException(key + " is not in " + readyLine);
      return value.group(1);
    }

    @Override
    public void close() throws IOException, InterruptedException {
      process.getOutputStream().close();
      if (process.waitFor(TIMEOUT_SECONDS, SECONDS)) return;
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
