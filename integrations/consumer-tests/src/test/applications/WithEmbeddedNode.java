import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.quorate.embedded.Quorate;
import org.slf4j.LoggerFactory;

/** Runs two nodes in an application that has Logback, but no configuration file for it. */
public class WithEmbeddedNode {
  public static void main(String[] arguments) {
    // Logback's default level is DEBUG.
    ((Logger) LoggerFactory.getLogger("io")).setLevel(Level.WARN);
    ((Logger) LoggerFactory.getLogger("org")).setLevel(Level.WARN);
    try (var primary = Quorate.embedded().name("n1").primary().start();
        var replica = Quorate.embedded().name("n2").replicaOf(primary.address()).start()) {
      System.out.println(
          "INFO is enabled: " + LoggerFactory.getLogger("application").isInfoEnabled());
      primary.client().kv().put("key", "hello");
      System.out.println("read " + replica.client().kv().get("key").valueString().orElseThrow());
      System.out.println("lag: " + replica.replicationLag().entries());
    }
    try {
      Quorate.embedded().set("backup.repository", "s3://bucket/prefix").start().close();
    } catch (RuntimeException e) {
      System.out.println(e.getMessage());
    }
  }
}
