package streamkeeper.testkit.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.core.annotation.AliasFor;
import streamkeeper.testkit.KafkaSecurity;

/**
 * Replaces Spring's {@code @EmbeddedKafka}. Each application context gets a cluster, as beans of the types
 * EmbeddedKafkaBroker and TestCluster. Without a context, the test class gets one, as parameters of these types.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(BrokerExtension.class)
public @interface EmbeddedStreamkeeper {
  @AliasFor("count")
  int value() default 1;

  /** How many brokers start. */
  @AliasFor("value")
  int count() default 1;

  /** May contain placeholders, as may the broker properties and their location. */
  String[] topics() default {};

  int partitions() default 2;

  /** One for each broker. 0 picks a free port. */
  int[] ports() default {0};

  int zookeeperPort() default 0;

  /** Each as key=value. They override the file at {@link #brokerPropertiesLocation}. */
  String[] brokerProperties() default {};

  String brokerPropertiesLocation() default "";

  /** Receives the brokers' addresses, as does spring.embedded.kafka.brokers. */
  String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

  /** Sets controlled.shutdown.enable. */
  boolean controlledShutdown() default false;

  /** Sets zookeeper.connection.timeout.ms, unless it is 0. */
  int zkConnectionTimeout() default 0;

  /** Sets zookeeper.session.timeout.ms, unless it is 0. */
  int zkSessionTimeout() default 0;

  /** How many seconds addTopics waits. */
  int adminTimeout() default 10;

  /** The brokers always use ZooKeeper, so true only logs a warning. */
  boolean kraft() default false;

  /** Broker ids are consecutive. */
  int firstBrokerId() default 1;

  /** At most one. By default, the brokers use plaintext and have no ACLs. */
  KafkaSecurity[] security() default {};

  /** Adds a listener for containers that advertises this host, such as host.docker.internal. */
  String containerHost() default "";

  /** Before each test, returns to the data that the cluster had before the class's first test. Needs JUnit 5 or later. */
  boolean clean() default false;

  /** Whether cleaning keeps the znodes that an ACL protects. */
  boolean keepProtectedZnodes() default false;

  /** Whether classes that share a context start without the data from the first one's setup. Needs {@link #clean}. */
  boolean isolateClasses() default false;
}
