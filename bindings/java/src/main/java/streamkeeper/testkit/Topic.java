package streamkeeper.testkit;

import com.google.gson.reflect.TypeToken;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A topic of a test cluster. A new or expected record is a {@link TopicRecord}, a string, which is its value, or a map
 * with any of key, value, headers, partition and timestamp.
 */
public final class Topic {
  /** The key, value and headers are decoded as UTF-8. */
  public record StoredRecord(
      int partition, long offset, long timestamp, String key, String value, Map<String, String> headers, Raw raw) {
    public Instant time() { return Instant.ofEpochMilli(timestamp); }

    public byte[] keyBytes() { return key == null ? null : Base64.getDecoder().decode(raw.key()); }

    public byte[] valueBytes() { return value == null ? null : Base64.getDecoder().decode(raw.value()); }
  }

  /** A record's bytes, in Base64. */
  public record Raw(String key, String value, List<Map<String, String>> headers) {}

  private final Route route;

  Topic(Route route) { this.route = route; }

  /** A copy with an option, such as isolationLevel, partial, replicas or config, for the calls that take it. */
  public Topic with(String option, Object value) {
    String actions = switch (option) {
      case "within", "partial" -> Route.ASSERTIONS;
      case "isolationLevel" -> "read|" + Route.ASSERTIONS;
      case "replicas", "config" -> "create";
      // The server refuses a misspelled option.
      default -> ".*";
    };
    return new Topic(route.withFor(actions, option, value));
  }

  /** A copy whose assertions have this timeout. */
  public Topic within(Duration timeout) { return with("within", timeout); }

  /** A copy whose assertions allow JSON objects to have more fields than expected. */
  public Topic partial() { return with("partial", true); }

  /** A copy that also reads the records of open and aborted transactions. */
  public Topic readUncommitted() { return with("isolationLevel", "read_uncommitted"); }

  public void create(TopicOptions options) { route.with(options.fields).post("create"); }

  public void create(int partitions) { route.with("partitions", partitions).post("create"); }

  public void delete() { route.delete(); }

  public boolean exists() { return route.get("exists").getAsBoolean(); }

  /** Null if the partition has no leader. */
  public Integer leaderOf(int partition) {
    return route.get("leaders", new TypeToken<List<Integer>>() {}).get(partition);
  }

  /** Returns the new leader. */
  public int moveLeader(int partition) {
    return route.with("partition", partition).post("move-leader").get("leader").getAsInt();
  }

  public void moveLeaderTo(int partition, int broker) { with("to", broker).moveLeader(partition); }

  public void produce(TopicRecord... records) { produce((Object[]) records); }

  /** Takes records, or collections of them. */
  public void produce(Object... records) {
    var all = Stream.of(records).flatMap(each -> each instanceof Collection<?> many ? many.stream() : Stream.of(each));
    route.with("records", all.map(TopicRecord::encode).toList()).post("produce");
  }

  public List<StoredRecord> read() { return route.post("read", "records", new TypeToken<>() {}); }

  /** Waits until the topic has exactly these records. */
  public List<StoredRecord> shouldHave(List<?> expected) {
    var records = expected.stream().map(TopicRecord::encode).toList();
    return route.with("expected", records).post("should-have", "records", new TypeToken<>() {});
  }

  public List<StoredRecord> shouldHave(TopicRecord first, TopicRecord... more) {
    return shouldHave(Stream.concat(Stream.of(first), Stream.of(more)).toList());
  }

  public List<StoredRecord> shouldHave(int count) {
    return route.with("expected", count).post("should-have", "records", new TypeToken<>() {});
  }

  public StoredRecord shouldContain(Object expected) {
    return route.with("expected", TopicRecord.encode(expected)).post("should-contain", "record", new TypeToken<>() {});
  }
}
