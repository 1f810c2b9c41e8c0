package streamkeeper.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.jar.JarFile;

/** The directory with the extracted servers. Each build has a subdirectory, named by its digest. */
final class ServerCache {
  private static final Duration RETENTION = Duration.ofDays(7);

  private ServerCache() {}

  /** Returns the directory of this build. */
  static Path install(JarFile jar, String digest, Map<String, String> environment) throws IOException {
    String cache = environment.getOrDefault("XDG_CACHE_HOME", "");
    if (cache.isEmpty()) cache = System.getProperty("user.home") + "/.cache";
    Path home = Path.of(cache, "streamkeeper-java", digest).toAbsolutePath();
    try {
      createPrivateDirectory(home.getParent());
      if (!Files.isDirectory(home)) extract(jar, home);
    } catch (IOException error) {
      throw new IOException("set XDG_CACHE_HOME to a writable directory of your own (" + error + ")", error);
    }
    if (Files.isWritable(home)) prune(home);
    return home;
  }

  /** Marks this build as used, and removes the unused builds and interrupted extractions beside it. */
  private static void prune(Path home) {
    try (var entries = Files.newDirectoryStream(home.getParent())) {
      Files.setLastModifiedTime(home, FileTime.from(Instant.now()));
      for (Path entry : entries) {
        if (entry.getFileName().toString().matches("[0-9a-f]{16}|partial[0-9]+")) removeIfUnused(entry);
      }
    } catch (IOException | UncheckedIOException error) {
      System.err.println("WARN Streamkeeper cannot remove unused builds from " + home.getParent() + ": " + error);
    }
  }

  private static void removeIfUnused(Path build) throws IOException {
    try {
      if (isRecent(Files.getLastModifiedTime(build))) return;
      // Renamed first, so that no JVM finds a part of the files.
      Path removed = Files.createTempDirectory(build.getParent(), "partial");
      try {
        Files.move(build, removed.resolve("build"));
      } finally {
        deleteTree(removed);
      }
    } catch (NoSuchFileException error) {
      // If it is gone, another JVM removed it first.
      if (Files.exists(build)) throw error;
    }
  }

  private static boolean isRecent(FileTime time) { return time.toInstant().isAfter(Instant.now().minus(RETENTION)); }

  private static void deleteTree(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
    }
  }

  /** In a shared cache such as /tmp, another user could otherwise supply the programs that this JVM runs. */
  private static void createPrivateDirectory(Path directory) throws IOException {
    if (!directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      Files.createDirectories(directory);
      return;
    }
    Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    // A new file identifies the user, who may have no name in a container.
    Path own = Files.createTempFile("streamkeeper", null);
    var user = Files.getOwner(own);
    Files.delete(own);
    var owner = Files.getOwner(directory);
    if (!owner.equals(user) && !owner.getName().equals("root")) throw new IOException(directory + " belongs to " + owner);
    if (Files.getPosixFilePermissions(directory).contains(PosixFilePermission.OTHERS_WRITE)) {
      throw new IOException("all users can write to " + directory);
    }
  }

  /** Ends with a rename, so that other JVMs see all files or none. */
  private static void extract(JarFile jar, Path home) throws IOException {
    Path partial = Files.createTempDirectory(home.getParent(), "partial");
    try {
      for (var entry : Collections.list(jar.entries())) {
        if (entry.isDirectory() || !entry.getName().startsWith(Installation.PREFIX)) continue;
        Path file = partial.resolve(entry.getName().substring(Installation.PREFIX.length()));
        Files.createDirectories(file.getParent());
        try (var input = jar.getInputStream(entry)) {
          Files.copy(input, file);
        }
      }
      partial.resolve("node").toFile().setExecutable(true);
      Files.move(partial, home);
    } catch (IOException error) {
      deleteTree(partial);
      // If it exists, another JVM finished first.
      if (!Files.isDirectory(home)) throw error;
    }
  }
}
