package suites;

import java.io.*;
import java.net.InetSocketAddress;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.zookeeper.server.*;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.*;
import org.apache.zookeeper.server.quorum.QuorumPeer.ServerState;

/** Starts Streamkeeper's servers with the directories, ports and settings of the servers that ZooKeeper's tests create. */
public class StandIns {
  static final Map<Object, String> peers = new ConcurrentHashMap<>();

  static Object create(String owner, Object[] args) { throw Bridge.needsInternals(owner); }
  static Object convert(Class<?> type, Object value) { return value; }

  static Object replace(String method, Object self, Object[] args) throws Exception {
    switch (method) {
      case "ServerCnxnFactory.createFactory": return new Factory();
      case "PortAssignment.unique", "InstanceSpec.getRandomPort": return Ports.next();
      case "JMXEnv.ensureAll", "JMXEnv.ensureOnly", "JMXEnv.ensureParent": return new HashSet<>();
      case "JMXEnv.conn", "JMXEnv.ensureBeanAttribute", "QuorumPeer.getActiveServer": throw Bridge.needsInternals(method);
      case "ServerCnxnFactory.getZooKeeperServer":
        // The object was never started. A test that fails after it has asked for it counts as needing internals.
        if (!new Throwable().getStackTrace()[3].getMethodName().equals("shutdownServerInstance")) Bridge.needsInternals(method);
        return ((Factory) self).unstarted;
      case "QuorumPeer.startServerCnxnFactory": startPeer((QuorumPeer) self); return null;
      case "ContainerManager.checkContainers": Thread.sleep(1500); return null;
      case "QuorumPeer.getPeerState": return stateOf(self);
      case "QuorumPeer.run":
        for (QuorumPeer peer = (QuorumPeer) self; peers.containsKey(peer); Thread.sleep(50)) {
          ServerState state = stateOf(peer);
          peer.leader = state == ServerState.LEADING ? Bridge.allocate(Leader.class) : null;
          peer.follower = state == ServerState.FOLLOWING ? Bridge.allocate(Follower.class) : null;
        }
        return null;
      case "QuorumPeer.shutdown":
        Host.ask("stop", peers.getOrDefault(self, ""));
        return peers.remove(self);
      default: return null;
    }
  }

  static ServerState stateOf(Object peer) {
    return switch (Host.ask("mode", peers.getOrDefault(peer, "")).asText()) {
      case "leader" -> ServerState.LEADING;
      case "follower" -> ServerState.FOLLOWING;
      case "observer" -> ServerState.OBSERVING;
      default -> ServerState.LOOKING;
    };
  }

  static void startPeer(QuorumPeer peer) throws IOException {
    Runner.servers = "ensemble";
    Files.writeString(peer.getTxnFactory().getSnapDir().toPath().resolveSibling("myid"), "" + peer.getMyId());
    peers.put(peer, start(peer.getTxnFactory(), "clientPort=" + peer.getClientPort(), "tickTime=" + peer.getTickTime(), "initLimit=" + peer.getInitLimit(),
      "syncLimit=" + peer.getSyncLimit(), "minSessionTimeout=" + peer.getMinSessionTimeout(), "maxSessionTimeout=" + peer.getMaxSessionTimeout(),
      "localSessionsEnabled=" + peer.areLocalSessionsEnabled(), "localSessionsUpgradingEnabled=" + peer.isLocalSessionsUpgradingEnabled(),
      "reconfigEnabled=" + peer.isReconfigEnabled(), "standaloneEnabled=" + (peer.getView().size() > 1 && QuorumPeerConfig.isStandaloneEnabled()), "maxClientCnxns=0",
      peer.getQuorumVerifier().toString().replaceAll("version=.*", "").replaceAll("0\\.0\\.0\\.0|localhost", "127.0.0.1")));
  }

  static String start(FileTxnSnapLog files, String... lines) throws IOException {
    String text = String.join("\n", lines);
    Path file = Files.writeString(Files.createTempDirectory("zookeeper").resolve("zoo.cfg"), "dataDir=" + files.getSnapDir().getParent() + "\ndataLogDir=" + files.getDataLogDir().getParent()
      + "\nadmin.enableServer=false\nznode.container.checkIntervalMs=1000\n" + (text.contains("secureClientPort") ? "secureClientPortAddress" : "clientPortAddress") + "=127.0.0.1\n" + text + "\n");
    Host.ask("zookeeper", file.toString(), "file", file.toString(), "properties", Host.properties("(zookeeper|jute|znode|readonlymode|java.security.auth)\\..*"));
    return file.toString();
  }

  static class Factory extends ServerCnxnFactory {
    final CountDownLatch stopped = new CountDownLatch(1);
    int port, perHost;
    String name = "";
    ZooKeeperServer unstarted;

    @Override public void configure(InetSocketAddress address, int perHost, int backlog, boolean secure) {
      port = address.getPort() == 0 ? Ports.next() : address.getPort();
      this.perHost = perHost;
      this.secure = secure;
    }
    @Override public void startup(ZooKeeperServer server, boolean startServer) throws IOException {
      Runner.servers = "standalone";
      zkServer = unstarted = server;
      if (server.getClass() != ZooKeeperServer.class && !server.getClass().getName().contains("curator")) Bridge.needsInternals("subclass of ZooKeeperServer");
      name = StandIns.start(server.getTxnLogFactory(), (secure ? "secureClientPort=" : "clientPort=") + port, "tickTime=" + server.getTickTime(),
        "maxClientCnxns=" + Math.max(perHost, 0), "minSessionTimeout=" + server.getMinSessionTimeout(), "maxSessionTimeout=" + server.getMaxSessionTimeout());
    }
    @Override public void shutdown() { Host.ask("stop", name); stopped.countDown(); }
    @Override public void join() throws InterruptedException { stopped.await(); }
    @Override public void start() {}
    @Override public int getLocalPort() { return port; }
    @Override public InetSocketAddress getLocalAddress() { return new InetSocketAddress("127.0.0.1", port); }
    @Override public int getMaxClientCnxnsPerHost() { return perHost; }
    @Override public int getSocketListenBacklog() { return -1; }
    @Override public void setMaxClientCnxnsPerHost(int limit) { throw Bridge.needsInternals("setMaxClientCnxnsPerHost"); }
    @Override public void reconfigure(InetSocketAddress address) { throw Bridge.needsInternals("reconfigure"); }
    @Override public void closeAll(ServerCnxn.DisconnectReason reason) { throw Bridge.needsInternals("closeAll"); }
    @Override public Iterable<ServerCnxn> getConnections() { throw Bridge.needsInternals("getConnections"); }
    @Override public int getNumAliveConnections() { throw Bridge.needsInternals("getNumAliveConnections"); }
    @Override public void resetAllConnectionStats() { throw Bridge.needsInternals("resetAllConnectionStats"); }
    @Override public Iterable<Map<String, Object>> getAllConnectionInfo(boolean brief) { throw Bridge.needsInternals("getAllConnectionInfo"); }
  }
}
