import com.fasterxml.jackson.databind.*;
import java.security.Security;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.*;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.serialization.*;

/** Makes the attempts of standard input (clients.ts), and prints a line for each. */
public final class KafkaLogins {
  private static final String MODULES = "org.apache.kafka.common.security.";

  /** Hands on the token of the JAAS entry as a good one: it is the broker that is to judge it. */
  public static final class GivenToken implements AuthenticateCallbackHandler {
    private String token;

    @Override public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
      token = (String) entries.get(0).getOptions().get("token");
    }

    @Override public void handle(Callback[] callbacks) {
      long now = System.currentTimeMillis();
      for (Callback callback : callbacks)
        if (callback instanceof OAuthBearerTokenCallback asked)
          asked.token(new BasicOAuthBearerToken(token, Set.of(), now + 3_600_000, "alice", now));
    }

    @Override public void close() {}
  }

  static Map<String, Object> configOf(Map<String, Object> attempt) {
    Map<String, Object> config = new HashMap<>(Map.of(
        "bootstrap.servers", attempt.get("address"), "security.protocol", attempt.get("protocol"),
        "request.timeout.ms", attempt.get("limitMs"), "default.api.timeout.ms", attempt.get("limitMs"),
        "ssl.truststore.type", "PEM", "ssl.truststore.location", attempt.get("ca"),
        "enable.metrics.push", false, "fetch.max.wait.ms", 50));
    if (attempt.containsKey("identity"))
      config.putAll(Map.of("ssl.keystore.type", "PEM", "ssl.keystore.location", attempt.get("identity")));
    if (attempt.containsKey("version")) config.put("ssl.enabled.protocols", attempt.get("version"));
    if (attempt.containsKey("token")) {
      config.put("sasl.login.callback.handler.class", GivenToken.class);
      config.put("sasl.jaas.config", MODULES + "oauthbearer.OAuthBearerLoginModule required token=\"" + attempt.get("token") + "\";");
    } else if (attempt.containsKey("password")) {
      String module = attempt.get("mechanism").equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
      config.put("sasl.jaas.config", "%s%s required username=\"%s\" password=\"%s\";"
          .formatted(MODULES, module, attempt.get("username"), attempt.get("password")));
    }
    if (attempt.containsKey("mechanism")) config.put("sasl.mechanism", attempt.get("mechanism"));
    return config;
  }

  static String writeAndRead(Map<String, Object> config, String value) throws Exception {
    long offset;
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      offset = producer.send(new ProducerRecord<>("logins", value)).get().offset();
    }
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      TopicPartition partition = new TopicPartition("logins", 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, offset);
      String read = consumer.poll(Duration.ofSeconds(60)).iterator().next().value();
      return read.equals(value) ? "served" : "read " + read;
    }
  }

  public static void main(String[] args) throws Exception {
    // Else the JDK would not offer TLS 1.1.
    Security.setProperty("jdk.tls.disabledAlgorithms", "SSLv3");
    ObjectMapper json = new ObjectMapper();
    MappingIterator<Map<String, Object>> attempts = json.readerFor(Map.class).readValues(System.in);
    for (Map<String, Object> attempt : attempts.readAll()) {
      Map<String, Object> config = configOf(attempt);
      String text = "";
      Admin admin = Admin.create(config);
      long from = System.nanoTime();
      try {
        admin.describeCluster().nodes().get();
        text = writeAndRead(config, (String) attempt.get("id"));
      } catch (ExecutionException e) {
        for (Throwable cause = e.getCause(); cause != null; cause = cause.getCause())
          text += cause.getClass().getSimpleName() + ": " + cause.getMessage() + "; ";
      }
      long ms = (System.nanoTime() - from) / 1_000_000;
      admin.close(Duration.ofSeconds(1));
      System.out.println(json.writeValueAsString(Map.of("id", attempt.get("id"), "text", text, "ms", ms)));
    }
  }
}
