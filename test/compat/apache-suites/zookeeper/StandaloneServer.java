package suites;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.server.*;

/** A connection factory that starts a Streamkeeper server instead of the ZooKeeperServer that it is given. */
class StandaloneServer extends ServerCnxnFactory {
  private final CountDownLatch stopped = new CountDownLatch(1);
  private int port;
  private int maxClientCnxns;
  private String name = "";

  @Override public void configure(InetSocketAddress address, int maxClientCnxns, int backlog, boolean secure) {
    this.port = address.getPort() == 0 ? Ports.next() : address.getPort();
    this.maxClientCnxns = maxClientCnxns;
    this.secure = secure;
  }

  @Override public void startup(ZooKeeperServer server, boolean startServer) throws IOException {
    Runner.servers = "standalone";
    zkServer = server;
    if (server.getClass() != ZooKeeperServer.class) Bridge.needsInternals("a subclass of ZooKeeperServer");
    String portKey = secure ? "secureClientPort" : "clientPort";
    name = StandIns.startServer(server.getTxnLogFactory(),
      portKey + "=" + port,
      portKey + "Address=127.0.0.1",
      "tickTime=" + server.getTickTime(),
      "maxClientCnxns=" + Math.max(maxClientCnxns, 0),
      "minSessionTimeout=" + server.getMinSessionTimeout(),
      "maxSessionTimeout=" + server.getMaxSessionTimeout());
  }

  @Override public void shutdown() {
    Host.ask("stop", name);
    stopped.countDown();
  }

  /** Changing this object has no effect, so the result of a test that asks for it says so. */
  ZooKeeperServer unstartedServer() {
    boolean isCleanup = StackWalker.getInstance()
      .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("shutdownServerInstance")));
    if (!isCleanup) Bridge.needsInternals("ZooKeeperServer");
    return zkServer;
  }

  @Override public void join() throws InterruptedException { stopped.await(); }
  @Override public void start() {}
  @Override public int getLocalPort() { return port; }
  @Override public InetSocketAddress getLocalAddress() { return new InetSocketAddress("127.0.0.1", port); }
  @Override public int getMaxClientCnxnsPerHost() { return maxClientCnxns; }
  @Override public int getSocketListenBacklog() { return -1; }
  @Override public void setMaxClientCnxnsPerHost(int limit) { throw Bridge.needsInternals("setMaxClientCnxnsPerHost"); }
  @Override public void reconfigure(InetSocketAddress address) { throw Bridge.needsInternals("reconfigure"); }
  @Override public void closeAll(ServerCnxn.DisconnectReason reason) { throw Bridge.needsInternals("closeAll"); }
  @Override public Iterable<ServerCnxn> getConnections() { throw Bridge.needsInternals("getConnections"); }
  @Override public int getNumAliveConnections() { throw Bridge.needsInternals("getNumAliveConnections"); }
  @Override public void resetAllConnectionStats() { throw Bridge.needsInternals("resetAllConnectionStats"); }
  @Override public Iterable<Map<String, Object>> getAllConnectionInfo(boolean brief) { throw Bridge.needsInternals("getAllConnectionInfo"); }
}
