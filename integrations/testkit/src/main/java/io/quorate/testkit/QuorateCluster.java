package io.quorate.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Starts a cluster of real server processes for a JUnit test class. Parameters of type {@link
 * ClusterControl} and {@link io.quorate.client.QuorateClient} are injected into constructors, test
 * methods and lifecycle methods.
 *
 * {@snippet :
 * @QuorateCluster(nodes = 3)
 * class OrdersTest {
 *   @Test
 *   void survivesTheLossOfTheLeader(QuorateClient client, ClusterControl cluster) {
 *     client.kv().put("order:1", "paid");
 *     cluster.killLeader();
 *     assertEquals("paid", client.kv().get("order:1").valueString().orElseThrow());
 *   }
 * }
 * }
 *
 * <p>All tests of the class share the cluster, so they must not run concurrently. Before each test,
 * all faults are undone; stored data is kept.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(QuorateExtension.class)
public @interface QuorateCluster {
  /**
   * Specifies the number of voting nodes.
   *
   * @return the number of voters, from 1 to 31
   */
  int nodes() default 3;

  /** Specifies the number of non-voting nodes, from 0 to 31. */
  int learners() default 0;

  /**
   * Specifies settings for all nodes. On busy build machines, {@code preset=ci} makes leadership
   * more stable.
   *
   * @return the settings, each as {@code key=value}, as for {@code quorate up --set}
   */
  String[] settings() default {};

  /**
   * Specifies whether the nodes require TLS and enforce access control, as with {@code quorate up
   * --tls}. The injected client is then the administrator. Other clients can use {@link
   * ClusterControl#tlsOptions}.
   *
   * @return whether to secure the cluster
   */
  boolean tls() default false;

  /** Specifies how long the cluster may take to start, or to become healthy after a fault. */
  int timeoutSeconds() default 90;
}
