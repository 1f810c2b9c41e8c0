package streamkeeper.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.reflect.TypeToken;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** A path of the HTTP API, and the fields of the next POST to it. */
record Route(KitProcess kit, String path, Map<String, ?> fields) {
  /** Matches the actions that wait for a condition. */
  static final String ASSERTIONS = "should-.*";

  private record LimitedField(Object value, String actions) {}

  Route at(Object name) {
    return new Route(kit, path + "/" + URLEncoder.encode(name.toString(), UTF_8).replace("+", "%20"), fields);
  }

  Route with(String name, Object value) {
    return new Route(kit, path, Fields.with(fields, name, value));
  }

  Route with(Map<String, ?> more) {
    var all = new HashMap<String, Object>(fields);
    all.putAll(more);
    return new Route(kit, path, all);
  }

  /** Adds a field that is sent only with the actions that match a regular expression. */
  Route withFor(String actions, String name, Object value) { return with(name, new LimitedField(value, actions)); }

  Route within(Duration timeout) { return withFor(ASSERTIONS, "within", timeout); }

  JsonElement get(String result) { return kit.call("GET", path, Map.of()).get(result); }

  <T> T get(String result, TypeToken<T> type) { return kit.decode(get(result), type); }

  JsonObject post(String action) {
    var sent = new LinkedHashMap<String, Object>();
    fields.forEach((name, value) -> {
      if (!(value instanceof LimitedField limited)) sent.put(name, value);
      else if (action.matches(limited.actions())) sent.put(name, limited.value());
    });
    return kit.call("POST", path + "/" + action, sent);
  }

  <T> T post(String action, String result, TypeToken<T> type) { return kit.decode(post(action).get(result), type); }

  void delete() { kit.call("DELETE", path, Map.of()); }
}
