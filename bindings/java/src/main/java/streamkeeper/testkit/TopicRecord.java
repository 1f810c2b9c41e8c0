package streamkeeper.testkit;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A record to produce or to expect. An assertion compares only the parts that are set. Each method returns a copy.
 *
 * <p>A key or value is a string, a byte array, null, or a plain object, whose fields are written as JSON. An object
 * whose JSON depends on the serializer is refused: serialize it yourself, and use {@link #json}.
 * A number is written as text. For the bytes of Kafka's serializers, use methods such as {@link #longKey} and {@link #ofLong}.
 */
public final class TopicRecord {
  private static final List<String> PARTS = List.of("key", "value", "headers", "partition", "timestamp", "offset");

  private final Map<String, ?> fields;
  private final Map<String, ?> headers;

  private TopicRecord(Map<String, ?> fields, Map<String, ?> headers) {
    this.fields = headers.isEmpty() ? fields : Fields.with(fields, "headers", headers);
    this.headers = headers;
  }

  /** For assertions: a record with any value. */
  public static TopicRecord any() { return new TopicRecord(Map.of(), Map.of()); }

  public static TopicRecord of(Object value) { return any().with("value", Contents.encode(value)); }

  public static TopicRecord of(Object key, Object value) { return of(value).key(key); }

  /** A value as IntegerSerializer writes it. */
  public static TopicRecord ofInt(int value) { return of(intBytes(value)); }

  /** A value as LongSerializer writes it. */
  public static TopicRecord ofLong(long value) { return of(longBytes(value)); }

  /** A value as DoubleSerializer writes it. */
  public static TopicRecord ofDouble(double value) { return ofLong(Double.doubleToLongBits(value)); }

  /** A value in JSON. Assertions ignore its white space and the order of its fields. */
  public static TopicRecord json(String value) { return any().with("value", Contents.parse(value)); }

  public TopicRecord key(Object key) { return with("key", Contents.encode(key)); }

  /** A key as IntegerSerializer writes it. */
  public TopicRecord intKey(int key) { return key(intBytes(key)); }

  /** A key as LongSerializer writes it. */
  public TopicRecord longKey(long key) { return key(longBytes(key)); }

  /** Replaces the value of an earlier call with this name. To repeat a name, use {@link #addHeader}. */
  public TopicRecord header(String name, String value) { return new TopicRecord(fields, Fields.with(headers, name, value)); }

  public TopicRecord header(String name, byte[] value) { return new TopicRecord(fields, Fields.with(headers, name, value)); }

  /** Appends a header, whose name may repeat. An assertion needs each value, in any order. */
  public TopicRecord addHeader(String name, String value) { return withAddedHeader(name, value); }

  public TopicRecord addHeader(String name, byte[] value) { return withAddedHeader(name, value); }

  public TopicRecord partition(int partition) { return with("partition", partition); }

  public TopicRecord timestamp(Instant time) { return with("timestamp", time.toEpochMilli()); }

  /** Only for assertions. */
  public TopicRecord offset(long offset) { return with("offset", offset); }

  @Override
  public String toString() { return "TopicRecord" + fields; }

  private TopicRecord with(String name, Object value) { return new TopicRecord(Fields.with(fields, name, value), headers); }

  private TopicRecord withAddedHeader(String name, Object value) {
    var added = new ArrayList<Object>();
    if (fields.get("addedHeaders") instanceof List<?> earlier) added.addAll(earlier);
    added.add(Fields.with(Map.of("key", name), "value", value));
    return with("addedHeaders", added);
  }

  private static byte[] intBytes(int number) { return ByteBuffer.allocate(Integer.BYTES).putInt(number).array(); }

  private static byte[] longBytes(long number) { return ByteBuffer.allocate(Long.BYTES).putLong(number).array(); }

  /** Translates each form of a record that {@link Topic} accepts into that of the HTTP API. */
  static Object encode(Object record) {
    if (record == null || record instanceof String) return record;
    if (record instanceof TopicRecord typed) return typed.fields;
    if (record instanceof Map<?, ?> map) {
      var parts = new LinkedHashMap<Object, Object>(map);
      for (String name : List.of("key", "value")) parts.computeIfPresent(name, (key, content) -> Contents.encode(content));
      return parts;
    }
    if (!record.getClass().getName().startsWith("org.apache.kafka.clients.")) {
      JsonElement json = Contents.encodeWithBytes(record);
      boolean isText = json.isJsonPrimitive() && json.getAsJsonPrimitive().isString();
      if (isText || json instanceof JsonObject object && PARTS.containsAll(object.keySet())) return json;
    }
    throw new StreamkeeperException("Cannot use " + record.getClass().getTypeName()
        + " as a record: pass TopicRecord.of(value) or TopicRecord.of(key, value)", null);
  }
}
