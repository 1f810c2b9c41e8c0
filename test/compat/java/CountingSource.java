import java.util.*;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.source.*;

/** A source of Kafka Connect: each task writes 1, 2, 3 ... under its number to `topic`, and goes on behind its stored offset. */
public final class CountingSource extends SourceConnector {
  private Map<String, String> config;

  @Override public String version() { return "1"; }
  @Override public void start(Map<String, String> config) { this.config = config; }
  @Override public void stop() {}
  @Override public ConfigDef config() { return new ConfigDef(); }
  @Override public Class<? extends Task> taskClass() { return Counter.class; }
  @Override public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> config) { return ExactlyOnceSupport.SUPPORTED; }

  @Override public List<Map<String, String>> taskConfigs(int tasks) {
    List<Map<String, String>> configs = new ArrayList<>();
    for (int task = 0; task < tasks; task++) configs.add(Map.of("topic", config.get("topic"), "task", "" + task));
    return configs;
  }

  public static final class Counter extends SourceTask {
    private String topic, task;
    private long count;

    @Override public String version() { return "1"; }
    @Override public void stop() {}

    @Override public void start(Map<String, String> config) {
      topic = config.get("topic");
      task = config.get("task");
      Map<String, Object> stored = context.offsetStorageReader().offset(Map.of("task", task));
      count = stored == null ? 0 : ((Number) stored.get("count")).longValue();
    }

    @Override public List<SourceRecord> poll() throws InterruptedException {
      Thread.sleep(200);
      List<SourceRecord> records = new ArrayList<>();
      while (records.size() < 5) {
        count++;
        records.add(new SourceRecord(Map.of("task", task), Map.of("count", count), topic, Schema.STRING_SCHEMA, task, Schema.STRING_SCHEMA, "" + count));
      }
      return records;
    }
  }
}
