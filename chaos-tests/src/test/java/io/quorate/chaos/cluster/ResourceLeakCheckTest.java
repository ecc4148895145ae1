package io.quorate.chaos.cluster;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Await;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.metrics.Metrics;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that {@link ResourceLeakCheck} detects leaked resources in metrics produced by the server's
 * own metrics code.
 */
class ResourceLeakCheckTest {
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(50);

  private final Metrics metrics = new Metrics("quorate", "n1", "id-1", ProcessResources.unshared());
  private int views;

  @BeforeEach
  void bind() {
    metrics.openViews(() -> views);
    metrics.cursors(() -> 0);
  }

  @AfterEach
  void close() {
    metrics.close();
  }

  @Test
  void idleNodeHasNoLeaks() {
    ResourceLeakCheck.awaitNone("n1", () -> withThreads(200), SHORT_TIMEOUT);
  }

  @Test
  void detectsAViewThatStaysOpen() {
    views = 1;
    assertFound("views 1, of which pinned by scans 0;", () -> withThreads(200));
  }

  @Test
  void detectsTooManyThreads() {
    assertFound("threads 201", () -> withThreads(201));
  }

  @Test
  void failsIfAMetricIsMissing() {
    assertFound("no metric quorate_state_views", () -> "");
  }

  private String withThreads(int count) {
    return metrics
        .scrape()
        .replaceFirst("(?m)^(jvm_threads_live_threads\\{.*}) .*$", "$1 " + count + ".0");
  }

  private static void assertFound(String expectedLeak, Await.Probe<String> metrics) {
    var failure =
        assertThrows(
            AssertionError.class, () -> ResourceLeakCheck.awaitNone("n1", metrics, SHORT_TIMEOUT));
    var message = String.valueOf(failure.getMessage());
    assertTrue(message.contains("n1 holds no view") && message.contains(expectedLeak), message);
  }
}
