import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import io.quorate.client.QuorateClient;
import io.quorate.testkit.ClusterControl;
import io.quorate.testkit.QuorateCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.slf4j.LoggerFactory;

/** Runs a test that logs with slf4j-simple and prints the log of its node. */
@QuorateCluster(nodes = 1, tls = true, settings = "preset=ci")
public class WithTestKit {
  @Test
  void writesAKey(QuorateClient client, ClusterControl cluster) throws IOException {
    client.kv().put("key", "hello");
    String value = client.kv().get("key").valueString().orElseThrow();
    LoggerFactory.getLogger("application").info("read {}", value);
    Files.readAllLines(cluster.certificateDirectory().resolveSibling("n1/node.log"))
        .forEach(line -> System.out.println("node: " + line));
  }

  public static void main(String[] arguments) {
    var results = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(request().selectors(selectClass(WithTestKit.class)).build(), results);
    results.getSummary().printFailuresTo(new PrintWriter(System.out));
    System.exit(results.getSummary().getTotalFailureCount() == 0 ? 0 : 1);
  }
}
