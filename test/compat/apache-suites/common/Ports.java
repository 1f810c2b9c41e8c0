package suites;

import java.io.IOException;
import java.net.*;

/** The loopback ports that are reserved for this JVM and its host process. */
class Ports {
  private static final int FIRST = Integer.parseInt(System.getenv("FIRST_PORT"));
  private static final int COUNT = Integer.parseInt(System.getenv("PORT_COUNT"));
  private static int tried;

  static boolean contains(int port) {
    return port >= FIRST && port < FIRST + COUNT;
  }

  /** The next free port, wrapping around. */
  static synchronized int next() {
    IOException lastError = null;
    for (int i = 0; i < COUNT; i++) {
      try (ServerSocket probe = new ServerSocket(FIRST + tried++ % COUNT, 1, InetAddress.getLoopbackAddress())) {
        return probe.getLocalPort();
      } catch (IOException inUse) {
        lastError = inUse;
      }
    }
    throw new IllegalStateException("all ports of this run are in use", lastError);
  }
}
