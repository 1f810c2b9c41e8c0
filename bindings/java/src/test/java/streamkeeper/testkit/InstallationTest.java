package streamkeeper.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class InstallationTest {
  private static final FileTime LAST_MONTH = FileTime.from(Instant.now().minus(Duration.ofDays(30)));

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void theNodeOnThePathReplacesOneThatCannotRun(@TempDir Path directory) throws Exception {
    // On Alpine, glibc's loader is missing. With an older glibc, Node exits.
    Path withoutLoader = Files.writeString(directory.resolve("a"), "#!/no/such/loader\n");
    Path exiting = Files.writeString(directory.resolve("b"), "#!/bin/sh\nexit 127\n");
    assertTrue(withoutLoader.toFile().setExecutable(true) && exiting.toFile().setExecutable(true));
    var real = Installation.of(System.getenv());
    String last = real.nodes().get(real.nodes().size() - 1);
    assertEquals("node", last);
    var process = new KitProcess(new Installation(real.home(), List.of(withoutLoader.toString(), exiting.toString(), last))).handle();
    assertTrue(process.isAlive());
    process.destroyForcibly();
  }

  @Test
  void theCacheLosesOnlyBuildsThatWereNotUsedForAWeek(@TempDir Path cache) throws Exception {
    Path file = cache.resolve("servers.jar");
    try (var output = new JarOutputStream(Files.newOutputStream(file))) {
      output.putNextEntry(new JarEntry(Installation.PREFIX + Installation.SCRIPT));
    }
    var environment = Map.of("XDG_CACHE_HOME", cache.toString());
    try (var jar = new JarFile(file.toFile())) {
      Path current = ServerCache.install(jar, "a".repeat(16), environment);
      Path recent = ServerCache.install(jar, "b".repeat(16), environment);
      Path unused = ServerCache.install(jar, "d".repeat(16), environment);
      Path interrupted = Files.createDirectory(current.resolveSibling("partial1"));
      Path foreign = Files.createDirectory(current.resolveSibling("notes"));
      for (Path each : List.of(current, unused, interrupted, foreign)) Files.setLastModifiedTime(each, LAST_MONTH);
      ServerCache.install(jar, "a".repeat(16), environment);
      try (var left = Files.list(current.getParent())) {
        assertEquals(List.of(current, recent, foreign), left.sorted().toList());
      }
    }
  }
}
