package suites;

import java.nio.file.*;
import java.util.*;
import org.apache.curator.test.QuorumPeerConfigBuilder;

/** The servers of Curator's TestingServer and TestingCluster. */
class StandIns {
  static Object create(String owner, Object[] args) { return new Server(); }

  static Object convert(Class<?> type, Object value) { return value; }

  /** The only replaced method is InstanceSpec.getRandomPort. */
  static Object replace(String method, Object self, Object[] args) { return Ports.next(); }

  static class Server {
    private final String name = "zookeeper-" + UUID.randomUUID();
    private int port;

    void start(QuorumPeerConfigBuilder builder) throws Exception {
      Properties settings = builder.buildProperties();
      port = Integer.parseInt(settings.getProperty("clientPort"));
      if (port == 0) port = Ports.next();
      settings.put("clientPort", "" + port);
      settings.put("clientPortAddress", "127.0.0.1");
      settings.put("admin.enableServer", "false");
      settings.put("4lw.commands.whitelist", "*");
      settings.put("preAllocSize", "64");
      List<String> lines = settings.entrySet().stream().map(entry -> entry.getKey() + "=" + entry.getValue()).toList();
      Runner.servers = lines.stream().anyMatch(line -> line.startsWith("server.")) ? "ensemble" : "standalone";
      Host.ask("zookeeper", name,
        "file", Files.write(Files.createTempDirectory("zookeeper").resolve("zoo.cfg"), lines).toString(),
        "properties", Host.properties("(zookeeper|jute|znode|readonlymode)\\..*"));
    }

    int getClientPort() { return port; }

    void close() { Host.ask("stop", name); }

    /** Curator's own adapter also shuts the server down cleanly. */
    void kill() { close(); }
  }
}
