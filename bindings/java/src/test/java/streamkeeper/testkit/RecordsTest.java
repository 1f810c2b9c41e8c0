package streamkeeper.testkit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.gson.JsonIOException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.DoubleSerializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

@Streamkeeper(topics = "orders", partitions = 2)
class RecordsTest {
  record Order(String id, long cents) {}

  record Placed(String id, Instant at) {}

  record Renamed(@JsonProperty("order_id") String id) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Unchanged(@JsonProperty("id") String id) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Sparse(String id) {}

  record Aliased(@JsonProperty("order_id") @JsonAlias("id") String id) {}

  record Parts(String key, byte[] value) {}

  private static Topic orders;

  @BeforeAll
  static void share(TestCluster cluster) { orders = cluster.topic("orders"); }

  @Test
  void aTypedRecordKeepsAllItsParts() {
    Instant time = Instant.ofEpochMilli(System.currentTimeMillis());
    byte[] bytes = {0, -1};
    var record = TopicRecord.of("k", bytes).header("a", "b").header("c", new byte[] {'d'}).partition(1).timestamp(time);
    orders.produce(record, TopicRecord.of("k", null).partition(1));
    var stored = orders.shouldHave(record, TopicRecord.any().offset(1));
    assertArrayEquals(bytes, stored.get(0).valueBytes());
    assertEquals(Map.of("a", "b", "c", "d"), stored.get(0).headers());
    assertEquals(time, stored.get(0).time());
    assertEquals(1, stored.get(0).partition());
    assertNull(stored.get(1).value());
    assertThrows(AssertionError.class, () -> orders.within(Duration.ofMillis(1)).shouldContain(record.key("other")));
  }

  @Test
  void plainObjectsAreWrittenAsJson() {
    orders.produce(TopicRecord.of("k", new Order("7", Long.MAX_VALUE)), Map.of("key", "k", "value", new Unchanged("8")),
        new Parts("k", new byte[] {'9'}));
    assertEquals(List.of("{\"id\":\"7\",\"cents\":9223372036854775807}", "{\"id\":\"8\"}", "9"),
        orders.readUncommitted().read().stream().map(Topic.StoredRecord::value).toList());
  }

  @Test
  void jsonIsComparedByItsContent() {
    orders.produce(TopicRecord.json("{\"id\":\"a=<b>\",\"cents\":1.0}"));
    var stored = orders.shouldHave(TopicRecord.json("{ \"cents\": 1, \"id\": \"a=<b>\" }"));
    assertEquals("{\"id\":\"a=<b>\",\"cents\":1.0}", stored.get(0).value());
    orders.partial().shouldHave(TopicRecord.json("{\"cents\": 1}"));
    for (String text : List.of("", "{id: 7}", "{} {}")) assertThrows(StreamkeeperException.class, () -> TopicRecord.json(text));
  }

  @Test
  void anObjectWhoseJsonDependsOnTheSerializerIsRefused() {
    for (Object value : List.of(new Placed("7", Instant.EPOCH), new Renamed("7"), List.of(new Renamed("7")),
        new Object() {}, LocalDate.EPOCH, List.of(ZoneOffset.UTC), new Instant[] {Instant.EPOCH})) {
      var error = assertThrows(StreamkeeperException.class, () -> orders.produce(Map.of("value", value)));
      assertTrue(error.getMessage().contains("writeValueAsString"), error.getMessage());
    }
    assertEquals(List.of(), orders.read());
  }

  @Test
  void aTimeIsRefusedAsAnOptionToo() {
    var error = assertThrows(JsonIOException.class, () -> orders.produce(Map.of("value", "v", "timestamp", Instant.EPOCH)));
    assertTrue(error.getMessage().contains("java.time.Instant"), error.getMessage());
  }

  @Test
  void anObjectWithoutATimeIsWrittenWhateverItsTypes() {
    orders.produce(TopicRecord.of(List.of(new Placed("7", null), DayOfWeek.MONDAY, new Instant[0])));
    assertEquals("[{\"id\":\"7\",\"at\":null},\"MONDAY\",[]]", orders.read().get(0).value());
  }

  @Test
  void anObjectWhoseJsonOnlyMayBeRightIsRefusedInEachFormOfRecord() {
    for (Object value : List.of(Map.of("at", new Date(0)), List.of(Duration.ofSeconds(1)), List.of(new byte[1]),
        new Sparse(null), new Aliased("7"))) {
      assertThrows(StreamkeeperException.class, () -> orders.produce(Map.of("value", value)));
      assertThrows(StreamkeeperException.class, () -> TopicRecord.of(value));
    }
    assertEquals(List.of(), orders.read());
  }

  @Test
  void produceTakesAListAndAdvisesOnOtherObjects() {
    orders.produce(List.of("a", TopicRecord.of("b")));
    assertEquals(2, orders.read().size());
    for (Object other : List.of(new ProducerRecord<>("orders", "a"), new Order("7", 1), new byte[1], 7)) {
      var error = assertThrows(StreamkeeperException.class, () -> orders.produce(other));
      assertTrue(error.getMessage().contains("TopicRecord.of(value)"), error.getMessage());
    }
  }

  @Test
  void aRecordMayBeAsLargeAsItsTopicAllows(TestCluster cluster) {
    var large = cluster.topic("large");
    large.create(TopicOptions.partitions(1).config("max.message.bytes", 5_000_000));
    large.produce("x".repeat(2_000_000));
    assertEquals(2_000_000, large.read().get(0).value().length());
  }

  @Test
  void numbersAreTextUnlessTheRecordAsksForKafkasFormat() {
    orders.produce(TopicRecord.of(1001, 3L).partition(0), TopicRecord.ofLong(Long.MIN_VALUE).intKey(1001).partition(0),
        TopicRecord.ofInt(-3).longKey(7).partition(0), TopicRecord.ofDouble(0.1).partition(0));
    try (var ints = new IntegerSerializer(); var longs = new LongSerializer(); var doubles = new DoubleSerializer()) {
      orders.shouldHave(TopicRecord.of("1001", "3"), TopicRecord.of(ints.serialize("", 1001), longs.serialize("", Long.MIN_VALUE)),
          TopicRecord.of(longs.serialize("", 7L), ints.serialize("", -3)), TopicRecord.of(doubles.serialize("", 0.1)));
    }
  }

  @Test
  void assertionsCompareAll64BitsOfAnId() {
    orders.produce(TopicRecord.of(new Order("7", Long.MAX_VALUE)));
    orders.shouldHave(TopicRecord.json("{\"cents\": 9223372036854775807, \"id\": \"7\"}"));
    var neighbor = TopicRecord.of(new Order("7", Long.MAX_VALUE - 1));
    assertThrows(AssertionError.class, () -> orders.within(Duration.ofMillis(1)).shouldHave(neighbor));
  }

  @Test
  void theOptionsOfAHandleApplyToTheCallsThatTakeThem(TestCluster cluster) {
    var minute = Duration.ofMinutes(1);
    var topic = cluster.topic("options").within(minute).partial().readUncommitted().with("replicas", 1);
    topic.create(1);
    topic.produce(TopicRecord.of(new Order("7", 1)));
    assertEquals(topic.read(), topic.shouldHave(TopicRecord.of(Map.of("id", "7"))));
    assertEquals(Map.of("options-0", 1L), cluster.group("billing").within(minute).lag("options"));
    var mode = cluster.znode("/mode").within(minute);
    mode.write("on");
    assertEquals("on", mode.read());
    assertThrows(StreamkeeperException.class, () -> topic.with("isolation", "read_committed").read());
  }

  @Test
  void addHeaderRepeatsANameAndHeaderReplacesIt() {
    var record = TopicRecord.of("v").header("via", "x").header("via", "a").addHeader("via", "b").addHeader("via", new byte[] {-1});
    orders.produce(record);
    var stored = orders.shouldContain(record).raw().headers();
    assertEquals(List.of("YQ==", "Yg==", "/w=="), stored.stream().map(header -> header.get("value")).toList());
    assertThrows(AssertionError.class, () -> orders.within(Duration.ofMillis(1)).shouldContain(record.addHeader("via", "x")));
  }

  @Nested
  class WithItsOwnData {
    @BeforeAll
    static void seed() { orders.produce("seed"); }

    @RepeatedTest(2)
    void aNestedClassKeepsTheDataOfItsBeforeAll() {
      orders.shouldHave(TopicRecord.of("seed"));
      orders.produce("test");
    }
  }
}
