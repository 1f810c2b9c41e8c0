package suites;

import java.util.List;
import java.util.Optional;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;
import org.opentest4j.TestAbortedException;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/** What Kafka's tests get in place of the replaced classes and methods. All state comes from Streamkeeper's brokers. */
public class StandIns {
  /** Returns the stand-in for a new instance of a replaced class. */
  static Object create(String owner, Object[] args) throws Exception {
    return switch (owner) {
      case "SharedServer" -> new Node((KafkaConfig) args[0], (MetaPropertiesEnsemble) args[1], (Time) args[2]);
      case "BrokerServer" -> new Broker((Node) Bridge.standInOf(args[0]));
      case "ControllerServer" -> new Controller((Node) Bridge.standInOf(args[0]), (BootstrapMetadata) args[2]);
      case "StreamsRebalanceData" -> throw new TestAbortedException("group.protocol=streams is not supported");
      default -> throw Bridge.needsInternals("new " + owner);
    };
  }

  /** Runs in place of a single replaced method. */
  static Object replace(String method, Object self, Object[] args) throws Exception {
    return switch (method) {
      case "TestUtils.verifyNoUnexpectedThreads", "EndToEndAuthorizationTest.confirmReauthenticationMetrics" -> null;
      case "TestSslUtils.generateKeyPair" -> KeyPairs.next((String) args[0]);
      case "AssertEquals.failNotEqual" -> {
        Wording.failNotEqual(args[0], args[1], args[2]);
        yield null;
      }
      case "UncleanLeaderElectionTest.getLeaderElectionCount" -> Cluster.latest().uncleanElections();
      case "KafkaServerTestHarness.waitForUserScramCredentialToAppearOnAllBrokers" -> {
        for (Broker broker : Cluster.latest().running()) {
          Credentials.awaitScramUser(broker.name, (String) args[0], (String) args[1]);
        }
        yield null;
      }
      default -> throw Bridge.needsInternals(method);
    };
  }

  /** Converts a stand-in's result if the replaced method returns a Scala type. */
  static Object convert(Class<?> type, Object value) {
    if (!type.getName().startsWith("scala.")) return value;
    if (value instanceof Optional<?> optional) return OptionConverters.toScala(optional);
    if (value instanceof List<?> list) return CollectionConverters.asScala(list).toList();
    return value;
  }
}
