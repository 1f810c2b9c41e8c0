package suites;

import static java.util.stream.Collectors.joining;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;

/** Translates the settings that a test gives to Apache's broker and controller. */
class Settings {
  static final String GROUP_PROTOCOLS = "group.coordinator.rebalance.protocols";
  private static final String PRINCIPAL_BUILDER = "principal.builder.class";
  private static final String AUTHORIZER = "authorizer.class.name";
  private static final Pattern LISTENER = Pattern.compile("([\\w-]+)://[^,]*:\\d+");
  /** The controller's settings that describe its own node, and not the cluster. */
  private static final String NODE_KEYS =
    "process.roles|node.id|broker.id|log.dirs?|.*listener.*|(controller|metadata|ssl|sasl)\\..*";
  private static final String QUORUM_KEYS = "controller\\.quorum\\..*|metadata\\.log\\.dir";

  private static final String SERVER_RULES = "RULE:^O=A server,.*$/server/,RULE:^.*,CN=super-user$/server/,";
  /** The values of `ssl.principal.mapping.rules` that give the same users as the tests' principal builders. */
  private static final Map<String, String> MAPPING_RULES = Map.of(
    "kafka.api.SslEndToEndAuthorizationTest$TestPrincipalBuilder", SERVER_RULES + "DEFAULT",
    "kafka.api.SslAdminIntegrationTest$TestPrincipalBuilder",
    SERVER_RULES + "RULE:^.*,CN=client$/client/,RULE:^.*$/ANONYMOUS/",
    "kafka.server.AlterCredentialsTest$TestPrincipalBuilderReturningAuthorized", "DEFAULT");

  /** Internal topics get few partitions, because each test creates them anew. */
  static Map<String, Object> withDefaults(Map<String, Object> given) {
    Map<String, Object> settings = new HashMap<>(given);
    boolean countsPartitions = Runner.className.contains("AddPartitionsToTxn");
    if (!countsPartitions) {
      for (String topic : List.of("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")) {
        settings.putIfAbsent(topic + ".num.partitions", "3");
      }
    }
    settings.put("unstable.api.versions.enable", "false");
    return settings;
  }

  /** Returns the KRaft configuration of a node that is both this broker and the controller. */
  static Map<String, String> ofCombinedNode(Map<String, Object> broker, Controller controller, ToIntFunction<String> portOf) {
    Map<String, String> settings = new TreeMap<>();
    controller.config().originals().forEach((key, value) -> {
      if (!key.matches(NODE_KEYS)) settings.put(key, textOf(value));
    });
    broker.forEach((key, value) -> {
      if (!key.matches(QUORUM_KEYS)) settings.put(key, textOf(value));
    });
    settings.put("process.roles", "broker,controller");
    assignPorts(settings, portOf);
    applyFeatures(settings, controller.bootstrapMetadata());
    replaceTestClasses(settings);
    return settings;
  }

  private static String textOf(Object value) {
    if (value instanceof Password password) return password.value();
    if (value instanceof Class<?> type) return type.getName();
    if (value instanceof List<?> list) return list.stream().map(Settings::textOf).collect(joining(","));
    return String.valueOf(value);
  }

  /** Adds the controller's listener, and moves all listeners to the loopback ports of this run. */
  private static void assignPorts(Map<String, String> settings, ToIntFunction<String> portOf) {
    String ofController = settings.get("controller.listener.names").split(",")[0] + "://";
    String listeners = settings.get("listeners");
    if (!listeners.contains(ofController)) settings.put("listeners", listeners + "," + ofController + "localhost:0");
    for (String key : List.of("listeners", "advertised.listeners")) {
      if (!settings.containsKey(key)) continue;
      settings.put(key, LISTENER.matcher(settings.get(key))
        .replaceAll(found -> found.group(1) + "://localhost:" + portOf.applyAsInt(found.group(1))));
    }
  }

  private static void applyFeatures(Map<String, String> settings, BootstrapMetadata features) {
    if (features.featureLevel("transaction.version") < 2) settings.put("streamkeeper.transactions.v2", "off");
    if (features.featureLevel("group.version") < 1) settings.put(GROUP_PROTOCOLS, "classic");
  }

  /** Streamkeeper loads no Java classes, so settings with the same effect replace those of the tests. */
  private static void replaceTestClasses(Map<String, String> settings) {
    String rules = MAPPING_RULES.get(settings.getOrDefault(PRINCIPAL_BUILDER, ""));
    if (rules != null) {
      settings.remove(PRINCIPAL_BUILDER);
      settings.put("ssl.principal.mapping.rules", rules);
    }
    settings.replace(AUTHORIZER,
      "kafka.api.SslAdminIntegrationTest$TestableStandardAuthorizer",
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    // Allows everything for the user of the listed tests.
    settings.remove(AUTHORIZER, "kafka.server.AlterCredentialsTest$TestStandardAuthorizer");
  }
}
