package streamkeeper.testkit;

import com.google.gson.JsonObject;
import com.google.gson.reflect.TypeToken;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** ZooKeeper, Kafka brokers and a schema registry, in memory and on 127.0.0.1. */
public final class TestCluster implements AutoCloseable {
  /** The addresses for containers. On a secured cluster, the last two are null. */
  public record ContainerAddresses(String bootstrapServers, String zookeeperConnect, String schemaRegistryUrl) {}

  /** Something that a server did. An example of a type is leader-changed. */
  public record Event(String type, Instant time, String text) {}

  private final Route route;
  private final JsonObject description;
  private boolean isClosed;

  private TestCluster(Route api, Map<String, ?> options) {
    description = api.with("notation", "java").with(options).post("clusters");
    route = api.at("clusters").at(description.get("id").getAsString());
  }

  public static ClusterBuilder builder() { return new ClusterBuilder(); }

  /** Takes the fields of {@code POST /clusters}, such as {@code Map.of("brokers", 3)}. */
  public static TestCluster start(Map<String, ?> options) {
    return new TestCluster(new Route(KitProcess.shared(), "", Map.of()), options);
  }

  public String bootstrapServers() { return description.get("bootstrapServers").getAsString(); }

  public String zookeeperConnect() { return description.get("zookeeperConnect").getAsString(); }

  public String schemaRegistryUrl() { return description.get("schemaRegistryUrl").getAsString(); }

  /** Null without the option {@code console}. */
  public String consoleUrl() { return route.get("consoleUrl", new TypeToken<String>() {}); }

  /** The address and, on a secured cluster, the credentials for a client. */
  public ClientSettings client() { return new ClientSettings(route); }

  public ContainerAddresses containers() {
    ContainerAddresses addresses = route.get("containers", new TypeToken<>() {});
    if (addresses != null) return addresses;
    throw new StreamkeeperException(
        "The cluster has no address for containers: call containers() on its builder, or set containerHost", null);
  }

  /** The users, including admin. Empty if the cluster does not authenticate clients. */
  public List<String> users() {
    if (!(description.get("security") instanceof JsonObject security)) return List.of();
    return route.kit().decode(security.get("users"), new TypeToken<>() {});
  }

  public List<AccessRule> acls() { return route.at("acls").get("acls", new TypeToken<>() {}); }

  /** Returns when all brokers apply them. */
  public void createAcls(AccessRule... acls) { route.at("acls").with("acls", acls).post("create"); }

  public void deleteAcls(AccessRule... acls) { route.at("acls").with("acls", acls).post("delete"); }

  /** Ids start at 1, or at {@link ClusterBuilder#firstBrokerId}. */
  public Server broker(int id) { return new Server(route.at("brokers").at(id)); }

  public Server zookeeper(int id) { return new Server(route.at("zookeepers").at(id)); }

  public TestSchemaRegistry schemaRegistry() { return new TestSchemaRegistry(route.at("schema-registry")); }

  public Topic topic(String name) { return new Topic(route.at("topics").at(name)); }

  public List<String> topics() { return route.at("topics").get("topics", new TypeToken<>() {}); }

  public Group group(String id) { return new Group(route.at("groups").at(id)); }

  public TestZnode znode(String path) { return new TestZnode(route.at("znodes").with("path", path)); }

  public Faults faults() { return new Faults(route.at("faults")); }

  /** Moves the servers' clock forward. Clients keep the real time. */
  public void advance(Duration duration) { route.with("duration", duration).post("advance"); }

  public Instant now() { return Instant.ofEpochMilli(route.get("now").getAsLong()); }

  public List<Map<String, Object>> events() { return route.at("events").get("events", new TypeToken<>() {}); }

  /** Like {@link #events}, with only the fields that all events have. */
  public List<Event> eventLog() {
    return events().stream().map(event -> {
      Instant time = Instant.ofEpochMilli(((Number) event.get("timeMs")).longValue());
      return new Event((String) event.get("type"), time, (String) event.get("text"));
    }).toList();
  }

  public String recentEvents() { return route.at("events").get("recent").getAsString(); }

  /** Starts new, empty servers at the same addresses, which disconnects all clients. */
  public void reset() { route.post("reset"); }

  /** Returns to the baseline while clients stay connected. */
  public void clean() { route.post("clean"); }

  /** Makes the current data the state that {@link #clean} returns to. */
  public synchronized void setBaseline() { route.post("set-baseline"); }

  /** For tests that share this cluster: sets the baseline if there is none, and otherwise returns to it. */
  public synchronized void prepareForTest() { route.with("clean", true).post("begin-test"); }

  synchronized boolean isClosed() { return isClosed; }

  /** For the steps around a test, which may have closed the cluster. */
  synchronized void postIfOpen(String action, Map<String, ?> fields) {
    if (!isClosed) route.with(fields).post(action);
  }

  @Override
  public synchronized void close() {
    if (!isClosed) route.delete();
    isClosed = true;
  }
}
