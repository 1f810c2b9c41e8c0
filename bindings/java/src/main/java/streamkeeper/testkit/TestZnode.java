package streamkeeper.testkit;

import com.google.gson.reflect.TypeToken;
import java.time.Duration;
import java.util.Base64;
import java.util.List;

/** A znode, which need not exist. Data is given like the value of a {@link TopicRecord}. */
public final class TestZnode {
  private final Route route;

  TestZnode(Route route) { this.route = route; }

  /** A copy whose assertions have this timeout. */
  public TestZnode within(Duration timeout) { return new TestZnode(route.within(timeout)); }

  /** Creates the znode and its parents if they are missing. */
  public void write(Object data) { route.with("data", Contents.encode(data)).post("write"); }

  /** The data as UTF-8, or null if there is none. Throws if the znode does not exist. */
  public String read() { return route.post("read", "data", new TypeToken<>() {}); }

  public byte[] readBytes() {
    String raw = route.post("read", "raw", new TypeToken<>() {});
    return raw == null ? null : Base64.getDecoder().decode(raw);
  }

  public boolean exists() { return route.post("exists").get("exists").getAsBoolean(); }

  /** The names, sorted. */
  public List<String> children() { return route.post("children", "children", new TypeToken<>() {}); }

  /** Deletes the znode and its descendants, if it exists. */
  public void delete() { route.post("delete"); }

  public void shouldHave(Object data) { route.with("expected", Contents.encode(data)).post("should-have"); }

  /** Waits until the znode has exactly these children, in any order. */
  public void shouldHaveChildren(String... names) { route.with("expected", names).post("should-have-children"); }

  public void shouldHaveChildren(int count) { route.with("expected", count).post("should-have-children"); }

  public void shouldBeGone() { route.post("should-be-gone"); }
}
