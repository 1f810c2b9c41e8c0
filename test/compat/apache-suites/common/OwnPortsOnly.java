package suites;

import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.security.Permission;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Some tests name other hosts and ports. Such a name lookup or connection fails here, before anything is sent.
 * Allowed are the run's loopback ports, and those that this JVM has listened on. Tests also cannot end the JVM.
 */
@SuppressWarnings("removal")
class OwnPortsOnly extends SecurityManager {
  private static final int NAME_LOOKUP = -1;
  private static final String TCP_LISTEN = "0A";
  private static volatile boolean mayExit;

  private final Set<Integer> ownListeners = ConcurrentHashMap.newKeySet();
  private final String machineName;

  OwnPortsOnly() throws IOException {
    machineName = Files.readString(Path.of("/proc/sys/kernel/hostname")).trim();
  }

  static void halt(int status) {
    mayExit = true;
    Runtime.getRuntime().halt(status);
  }

  @Override public void checkPermission(Permission permission) {}
  @Override public void checkPermission(Permission permission, Object context) {}
  @Override public void checkRead(String file) {}
  @Override public void checkPackageAccess(String name) {}

  @Override public void checkExit(int status) {
    if (!mayExit) throw new SecurityException("exit " + status);
  }

  @Override public void checkConnect(String host, int port) {
    boolean isLoopback = host.equals("localhost") || host.equals("127.0.0.1");
    if (port == NAME_LOOKUP) {
      if (isLoopback) return;
      // On a SecurityException, Java uses loopback as the machine's address, and an address as its own name.
      if (host.equals(machineName) || host.matches("[\\d.]+|.*:.*")) throw new SecurityException(host);
      throwUnchecked(new UnknownHostException(host));
    } else if (!isLoopback || !(Ports.contains(port) || isOwnListener(port))) {
      throwUnchecked(new ConnectException(host + ":" + port + " is not a port of this run"));
    }
  }

  private boolean isOwnListener(int port) {
    if (ownListeners.contains(port)) return true;
    try (BufferedReader table = new BufferedReader(new FileReader("/proc/self/net/tcp"))) {
      for (String line : table.lines().toList()) {
        String[] cells = line.trim().split(" +");
        String address = cells[1], state = cells[3], inode = cells[9];
        if (address.endsWith(String.format(":%04X", port)) && state.equals(TCP_LISTEN) && ownsSocket(inode)) {
          ownListeners.add(port);
          return true;
        }
      }
      return false;
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  private static boolean ownsSocket(String inode) {
    for (File descriptor : new File("/proc/self/fd").listFiles()) {
      try {
        if (Files.readSymbolicLink(descriptor.toPath()).toString().equals("socket:[" + inode + "]")) return true;
      } catch (IOException closed) {
        // The descriptor was closed after the listing.
      }
    }
    return false;
  }

  /** Callers get the exception of an ordinary network failure, which checkConnect cannot declare. */
  @SuppressWarnings("unchecked")
  private static <E extends Exception> void throwUnchecked(Exception error) throws E {
    throw (E) error;
  }
}
