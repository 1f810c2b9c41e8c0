package streamkeeper.testkit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

class TypedApiTest {
  @Test
  void theBuildersOptionsReachTheCluster() throws Exception {
    var builder = TestCluster.builder().brokers(2).firstBrokerId(0).topic("orders", TopicOptions.partitions(2).replicas(2))
        .config("message.max.bytes", 1000).assertionTimeout(Duration.ofSeconds(30)).logLevel(ServerLogLevel.SILENT)
        .containerHost("localhost").containerBind("127.0.0.1");
    try (var cluster = builder.start()) {
      var orders = cluster.topic("orders");
      int follower = 1 - orders.leaderOf(1);
      orders.moveLeaderTo(1, follower);
      assertEquals(follower, orders.leaderOf(1));
      assertTrue(cluster.eventLog().stream().anyMatch(event -> event.type().equals("leader-changed")));
      assertThrows(StreamkeeperException.class, () -> orders.produce("x".repeat(2000)));
      var properties = cluster.client().inContainer().properties();
      assertEquals(cluster.containers().bootstrapServers(), properties.get("bootstrap.servers"));
      assertTrue(cluster.containers().bootstrapServers().startsWith("localhost:"));
      Producers.send(properties, "orders");
      orders.shouldHave(1);
    }
  }

  @Test
  @Streamkeeper(topics = "orders")
  void aFaultAffectsTheSelectedRequests(TestCluster cluster) throws Exception {
    var produce = cluster.faults().kafka(KafkaApi.PRODUCE).topic("orders").partition(0).broker(1).once();
    var properties = cluster.client().properties();
    properties.put("enable.idempotence", false);
    var unmatched = produce.clientId("other").inject(KafkaEffect.BLACK_HOLE);
    produce.error(KafkaError.TOPIC_AUTHORIZATION_FAILED);
    var error = assertThrows(ExecutionException.class, () -> Producers.send(properties, "orders"));
    assertInstanceOf(TopicAuthorizationException.class, error.getCause());
    produce.afterProcessing().inject(KafkaEffect.DISCONNECT);
    Producers.send(properties, "orders");
    assertEquals(2, cluster.topic("orders").read().size());
    assertEquals(0, unmatched.hits());
  }

  @Test
  @Streamkeeper(brokers = 2)
  void theServerAcceptsEachApiOperationAndEffect(TestCluster cluster) {
    var faults = cluster.faults();
    var injected = new ArrayList<>(List.of(
        faults.kafka(KafkaApi.values()).from(RequestSender.values()).share(0).seed(1).throttle(Duration.ofSeconds(1)),
        faults.zookeeper(ZooKeeperOperation.values()).server(1).sessionId(-1).delay(Duration.ofSeconds(1)),
        faults.zookeeper().path("/a").broker(1).after(1).error(ZooKeeperError.NONODE)));
    for (var effect : KafkaEffect.values()) injected.add(faults.kafka().group("a").transactionalId("b").inject(effect));
    for (var effect : ZooKeeperEffect.values()) injected.add(faults.zookeeper().inject(effect));
    for (Fault fault : injected) assertEquals(0, fault.hits());
  }

  @Test
  @Streamkeeper(brokers = 0, zookeeper = 3)
  void zooKeeperAloneHasAnEmptyRootAndKeepsZnodes(TestCluster cluster) {
    assertEquals(List.of("zookeeper"), cluster.znode("/").children());
    var currency = cluster.znode("/config/currency");
    currency.write("EUR");
    cluster.zookeeper(1).kill();
    currency.shouldHave("EUR");
    assertThrows(AssertionError.class, () -> currency.within(Duration.ofMillis(1)).shouldHave("USD"));
    currency.write(new byte[] {0, -1});
    assertArrayEquals(new byte[] {0, -1}, currency.readBytes());
    currency.write(null);
    assertNull(currency.read());
    cluster.znode("/config").shouldHaveChildren("currency");
    cluster.znode("/config").delete();
    currency.shouldBeGone();
    assertFalse(currency.exists());
  }

  @Test
  @Streamkeeper(topics = "orders", security = @KafkaSecurity(protocol = ListenerProtocol.SSL, users = "shop", acls = {}))
  void aClientCertificateIdentifiesTheUserOfAnAcl(TestCluster cluster) throws Exception {
    var rule = AccessRule.allow("shop", AccessOperation.WRITE, AccessResource.TOPIC, "ord").prefixed();
    cluster.createAcls(rule);
    assertEquals(List.of(rule), cluster.acls());
    var properties = cluster.client().properties();
    properties.put("enable.idempotence", false);
    Producers.send(properties, "orders");
    cluster.deleteAcls(rule);
    var error = assertThrows(ExecutionException.class, () -> Producers.send(properties, "orders"));
    assertInstanceOf(TopicAuthorizationException.class, error.getCause());
    assertTrue(cluster.client().tls().key().contains("PRIVATE KEY"));
  }

  @Test
  @Streamkeeper
  void theSchemaRegistryStopsAndStartsAtTheSameUrl(TestCluster cluster) throws IOException {
    var subjects = URI.create(cluster.schemaRegistryUrl() + "/subjects").toURL();
    cluster.schemaRegistry().stop();
    assertFalse(cluster.schemaRegistry().isRunning());
    assertThrows(IOException.class, subjects::openStream);
    cluster.schemaRegistry().start();
    try (var response = subjects.openStream()) {
      assertEquals("[]", new String(response.readAllBytes()));
    }
  }

  @Test
  @Streamkeeper(brokers = 0, keepProtectedZnodes = true)
  void keepProtectedZnodesStillCleansUnprotectedOnes(TestCluster cluster) {
    cluster.znode("/open").write("data");
    cluster.clean();
    assertFalse(cluster.znode("/open").exists());
  }

  @Test
  void eachMechanismAcceptsTheGivenPassword() throws Exception {
    String password = "a \"quoted\" \\ password";
    var security = ClusterSecurity.of(ListenerProtocol.SASL_PLAINTEXT).user("shop").user("audit", password);
    try (var cluster = TestCluster.builder().topics("orders").security(security).start()) {
      var audit = cluster.client().user("audit");
      assertEquals(password, audit.password());
      for (var mechanism : LoginMechanism.values()) Producers.send(audit.mechanism(mechanism).properties(), "orders");
      cluster.topic("orders").shouldHave(LoginMechanism.values().length);
    }
  }
}
