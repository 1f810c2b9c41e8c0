package streamkeeper.testkit;

import com.google.gson.reflect.TypeToken;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A consumer group or share group. Offsets and lag have keys such as {@code orders-0}. */
public final class Group {
  public record Member(String memberId, String clientId, List<Partition> assignment) {}

  public record Partition(String topic, int partition) {}

  private final Route route;

  Group(Route route) { this.route = route; }

  /** A copy whose assertions have this timeout. */
  public Group within(Duration timeout) { return new Group(route.within(timeout)); }

  public String state() { return route.get("state").getAsString(); }

  public List<Member> members() { return route.get("members", new TypeToken<>() {}); }

  public Map<String, Long> offsets() { return route.at("offsets").get("offsets", new TypeToken<>() {}); }

  public Map<String, Long> lag(String... topics) { return on(topics).post("lag", "lag", new TypeToken<>() {}); }

  public void shouldHaveNoLag(String... topics) { on(topics).post("should-have-no-lag"); }

  public void shouldBeStable() { route.post("should-be-stable"); }

  public void shouldBeStable(int members) { route.with("members", members).post("should-be-stable"); }

  public void shouldHaveOffsets(Map<String, ? extends Number> expected) {
    route.with("expected", expected).post("should-have-offsets");
  }

  /** Like {@link #offsets}, with typed keys. */
  public Map<Partition, Long> committed() { return byPartition(offsets()); }

  /** Like {@link #lag}, with typed keys. */
  public Map<Partition, Long> lagByPartition(String... topics) { return byPartition(lag(topics)); }

  /** Like {@link #shouldHaveOffsets}, with typed keys. */
  public void shouldHaveCommitted(Map<Partition, ? extends Number> expected) {
    var named = new HashMap<String, Number>();
    expected.forEach((key, offset) -> named.put(key.topic() + "-" + key.partition(), offset));
    shouldHaveOffsets(named);
  }

  private static Map<Partition, Long> byPartition(Map<String, Long> named) {
    var result = new LinkedHashMap<Partition, Long>();
    named.forEach((name, value) -> {
      int dash = name.lastIndexOf('-');
      result.put(new Partition(name.substring(0, dash), Integer.parseInt(name.substring(dash + 1))), value);
    });
    return result;
  }

  private Route on(String[] topics) { return topics.length == 0 ? route : route.with("topics", topics); }
}
