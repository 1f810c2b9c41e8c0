package streamkeeper.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Passes a clean cluster to each test that has a {@link TestCluster} parameter. An annotation on a method
 * replaces the one on its class.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(ClusterExtension.class)
public @interface Streamkeeper {
  /** With 0, ZooKeeper runs alone and has an empty root. */
  int brokers() default 1;

  /** The number of ZooKeeper servers. */
  int zookeeper() default 1;

  String[] topics() default {};

  /** The partitions of each topic, and the default of num.partitions. */
  int partitions() default 1;

  /** Broker settings, each as key=value. */
  String[] config() default {};

  /** Broker ids are consecutive. */
  int firstBrokerId() default 1;

  /** At most one. By default, the brokers use plaintext and have no ACLs. */
  KafkaSecurity[] security() default {};

  /** Adds a listener for containers that advertises this host, such as host.docker.internal. */
  String containerHost() default "";

  /** Such as "10 s". If empty, the test kit's default applies. */
  String assertionTimeout() default "";

  /** Whether cleaning keeps the znodes that an ACL protects. */
  boolean keepProtectedZnodes() default false;

  /** Whether nested classes that share a cluster start without the data from the first one's setup. */
  boolean isolateClasses() default false;
}
