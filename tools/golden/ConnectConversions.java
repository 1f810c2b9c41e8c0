import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.SimpleHeaderConverter;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

/** Runs the cases of test/support/connect/conversion-cases.ts through the Java classes. Arguments: cases, results. */
public class ConnectConversions {
  static final ObjectMapper JSON = new ObjectMapper();
  static final JsonConverter ENVELOPE = new JsonConverter();
  static final SimpleHeaderConverter HEADERS = new SimpleHeaderConverter();

  public static void main(String[] args) throws Exception {
    TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
    Locale.setDefault(Locale.US);
    ENVELOPE.configure(Map.of("replace.null.with.default", "false"), false);
    StringJoiner lines = new StringJoiner(",\n", "{\n", "\n}\n");
    for (JsonNode one : JSON.readTree(new File(args[0]))) {
      Object result;
      try {
        result = run(one);
      } catch (RuntimeException e) {
        result = "error";
      }
      lines.add(one.get("name") + ":" + JSON.writeValueAsString(result));
    }
    java.nio.file.Files.writeString(new File(args[1]).toPath(), lines.toString());
  }

  static String text(byte[] bytes) {
    return bytes == null ? null : new String(bytes, StandardCharsets.ISO_8859_1);
  }

  static SchemaAndValue read(JsonNode text) {
    return ENVELOPE.toConnectData("t", text == null ? null : text.asText().getBytes(StandardCharsets.UTF_8));
  }

  @SuppressWarnings("unchecked")
  static Object run(JsonNode one) throws Exception {
    Object plugin = Class.forName(one.get("plugin").asText()).getConstructor().newInstance();
    Map<String, String> config = JSON.convertValue(one.get("config"), new TypeReference<>() {});
    SchemaAndValue key = read(one.get("key"));
    SchemaAndValue value = read(one.get("value"));
    if (plugin instanceof SimpleHeaderConverter) return text(HEADERS.fromConnectHeader("t", "h", value.schema(), value.value()));
    if (plugin instanceof Converter converter) {
      converter.configure(config, false);
      byte[] bytes = converter.fromConnectData("t", value.schema(), value.value());
      SchemaAndValue back = converter.toConnectData("t", bytes);
      return Arrays.asList(text(bytes), text(ENVELOPE.fromConnectData("t", back.schema(), back.value())));
    }
    // A SinkRecord must have a partition, which the outbox router removes.
    boolean isOutbox = one.get("plugin").asText().endsWith("EventRouter");
    ConnectRecord record = isOutbox
        ? new SourceRecord(null, null, "shop.orders", 2, key.schema(), key.value(), value.schema(), value.value(), 1700000000123L)
        : new SinkRecord("shop.orders", 2, key.schema(), key.value(), value.schema(), value.value(), 42,
        1700000000123L, org.apache.kafka.common.record.TimestampType.CREATE_TIME);
    record.headers().addString("h", "x");
    if (plugin instanceof Predicate) {
      ((Predicate<SinkRecord>) plugin).configure(config);
      return ((Predicate<SinkRecord>) plugin).test((SinkRecord) record);
    }
    ((Transformation<SinkRecord>) plugin).configure(config);
    ConnectRecord<?> result = ((Transformation) plugin).apply(record);
    if (result == null) return "dropped";
    List<String> parts = new ArrayList<>();
    parts.add(result.topic());
    parts.add(text(ENVELOPE.fromConnectData("t", result.keySchema(), result.key())));
    parts.add(text(ENVELOPE.fromConnectData("t", result.valueSchema(), result.value())));
    for (Header header : result.headers())
      parts.add(header.key() + "=" + text(HEADERS.fromConnectHeader("t", header.key(), header.schema(), header.value())));
    if (isOutbox) parts.add("partition=" + result.kafkaPartition() + " timestamp=" + result.timestamp());
    return parts;
  }
}
