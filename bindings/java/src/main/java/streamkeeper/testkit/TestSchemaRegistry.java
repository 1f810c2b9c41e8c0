package streamkeeper.testkit;

/** The schema registry of a test cluster. It keeps its schemas and URL while it is stopped. */
public final class TestSchemaRegistry {
  private final Route route;

  TestSchemaRegistry(Route route) { this.route = route; }

  public boolean isRunning() { return route.get("isRunning").getAsBoolean(); }

  /** Cleaning or resetting the cluster starts it again. */
  public void stop() { route.post("stop"); }

  public void start() { route.post("start"); }
}
