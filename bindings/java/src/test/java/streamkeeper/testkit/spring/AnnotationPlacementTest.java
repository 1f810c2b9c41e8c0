package streamkeeper.testkit.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import streamkeeper.testkit.Streamkeeper;
import streamkeeper.testkit.TestCluster;

class AnnotationPlacementTest {
  static class Servers {
    @StreamkeeperConnection static TestCluster kafka = TestCluster.builder().start();

    @Bean(destroyMethod = "")
    TestCluster cluster() { return kafka; }
  }

  @Import(Servers.class)
  static class Shared {}

  @EmbeddedStreamkeeper(topics = "orders")
  static class Embedded {}

  @EmbeddedStreamkeeper(clean = true)
  static class Cleaning {}

  @AfterAll
  static void stop() { Servers.kafka.close(); }

  private static void assertRefused(Class<?> test, String advice) {
    var error = assertThrows(IllegalStateException.class, () -> LoadedContext.of(test)).getCause();
    assertTrue(error.getMessage().contains(advice), error.toString());
  }

  @Test
  void aFieldInAnImportedConfigurationConnectsTheApplication() {
    @SpringJUnitConfig({ConnectionTest.Application.class, Shared.class})
    class Importing {}
    try (var context = LoadedContext.of(Importing.class)) {
      assertEquals(List.of(Servers.kafka.bootstrapServers()), context.producer().get("bootstrap.servers"));
      assertSame(Servers.kafka, context.bean(TestCluster.class));
      assertEquals("", context.output());
    }
  }

  @Test
  void anAnnotatedConfigurationStartsACluster() {
    @SpringJUnitConfig({ConnectionTest.Application.class, Embedded.class})
    class Importing {}
    try (var context = LoadedContext.of(Importing.class)) {
      var cluster = context.bean(TestCluster.class);
      assertEquals(List.of("orders"), cluster.topics());
      assertEquals(List.of(cluster.bootstrapServers()), context.producer().get("bootstrap.servers"));
      assertTrue(context.output().contains("uses SSL, but the test cluster uses PLAINTEXT"), context.output());
    }
  }

  @Test
  void theClusterOfTheTestClassOverridesAnImportedOneWithAWarning() {
    @SpringJUnitConfig(Shared.class)
    @EmbeddedStreamkeeper
    class Both {}
    try (var context = LoadedContext.of(Both.class)) {
      var own = context.bean(StreamkeeperBroker.class).cluster();
      assertNotSame(Servers.kafka, own);
      assertEquals(own.bootstrapServers(), context.property("spring.kafka.bootstrap-servers"));
      assertTrue(context.output().contains("overrides @StreamkeeperConnection"), context.output());
    }
  }

  @Test
  void annotationsThatCannotActInAConfigurationAreRefused() {
    @SpringJUnitConfig({Shared.class, Embedded.class})
    class WithTwo {}
    assertRefused(WithTwo.class, "several clusters");
    @SpringJUnitConfig(Cleaning.class)
    class WithCleaning {}
    assertRefused(WithCleaning.class, "move it to the test class");
  }

  @Test
  void theJUnitAnnotationOnASpringTestWarns() {
    @SpringJUnitConfig(Object.class)
    @Streamkeeper
    class Unconnected {}
    try (var context = LoadedContext.of(Unconnected.class)) {
      assertTrue(context.output().contains("use @EmbeddedStreamkeeper"), context.output());
    }
  }
}
