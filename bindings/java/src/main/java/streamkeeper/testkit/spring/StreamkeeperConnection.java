package streamkeeper.testkit.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Replaces Spring Boot's {@code @ServiceConnection}. On a static TestCluster field of a test class or of a
 * configuration class, it gives the cluster's address and credentials to Spring Boot's Kafka clients, and makes the
 * cluster a bean. The context does not close the cluster. This annotation does not need spring-kafka-test.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
@ExtendWith(ConnectionExtension.class)
public @interface StreamkeeperConnection {}
