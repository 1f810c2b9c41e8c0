package suites;

import static org.apache.kafka.common.utils.SecurityUtils.parseKafkaPrincipal;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.token.delegation.TokenInformation;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.test.TestUtils;

/** SCRAM users and delegation tokens. */
class Credentials {
  /** The users with which the test formats its cluster. */
  static List<Map<String, String>> initial(BootstrapMetadata bootstrap) {
    List<Map<String, String>> users = new ArrayList<>();
    for (var record : bootstrap.records()) {
      if (!(record.message() instanceof UserScramCredentialRecord user)) continue;
      var credential = new ScramCredential(user.salt(), user.storedKey(), user.serverKey(), user.iterations());
      users.add(Map.of(
        "user", user.name(),
        "mechanism", ScramMechanism.fromType(user.mechanism()).mechanismName(),
        "credential", ScramCredentialUtils.credentialToString(credential)));
    }
    return users;
  }

  static void awaitScramUser(String broker, String user, String mechanism) throws InterruptedException {
    TestUtils.waitForCondition(
      () -> Host.ask("userConfig", broker, "user", user).has(mechanism),
      broker + " has no " + mechanism + " credential for " + user);
  }

  /** A copy of the tokens that the broker has loaded. */
  static DelegationTokenCache delegationTokens(String broker) {
    DelegationTokenCache cache = new DelegationTokenCache(List.of());
    for (JsonNode token : Host.ask("tokens", broker)) {
      String id = token.get("tokenId").asText();
      cache.addToken(id, new TokenInformation(
        id,
        parseKafkaPrincipal(token.get("owner").asText()),
        parseKafkaPrincipal(token.get("requester").asText()),
        token.get("renewers").valueStream().map(renewer -> parseKafkaPrincipal(renewer.asText())).toList(),
        token.get("issueTimestampMs").asLong(),
        token.get("maxTimestampMs").asLong(),
        token.get("expiryTimestampMs").asLong()));
    }
    return cache;
  }
}
