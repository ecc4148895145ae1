package io.quorate.cli;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.ErrorCode;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.net.HostResolver;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class HangingNamesTest {
  private final CompletableFuture<String> hanging = new CompletableFuture<>();
  private final HostResolver resolver = new HostResolver();

  @AfterEach
  void release() {
    hanging.completeExceptionally(new UnknownHostException());
  }

  @Test
  void localStatusTimesOutWhenNameResolutionHangs() {
    HangingNames.ANSWERS.put("hangs.invalid", hanging);
    try (var client = QuorateClient.connect("quorate://127.0.0.1:1/")) {
      var admin = client.admin().withTimeout(Duration.ofMillis(100));
      var failure =
          assertThrows(QuorateException.class, () -> admin.localStatus("hangs.invalid:7400"));
      assertEquals(ErrorCode.TIMEOUT, failure.code());
      assertEquals(Outcome.NOT_APPLIED, failure.outcome());
    }
  }

  @Test
  void aClientConnectsToTheLastAddressWhileLookupsHang() {
    HangingNames.ANSWERS.put("node.invalid", completedFuture("127.0.0.1"));
    try (var cluster = new FakeCluster();
        var client = QuorateClient.connect("quorate://127.0.0.1:1/")) {
      var endpoint = cluster.address(0).replace("127.0.0.1", "node.invalid");
      assertEquals("n1", client.admin().localStatus(endpoint).name());

      HangingNames.ANSWERS.put("node.invalid", hanging);
      assertEquals("n1", client.admin().localStatus(endpoint).name());
    }
  }

  @Test
  void aHangingLookupIsReportedAndItsLateAnswerIsUsed() throws Exception {
    HangingNames.ANSWERS.put("slow.invalid", completedFuture("10.0.0.1"));
    assertEquals("10.0.0.1", resolve("slow.invalid"));

    HangingNames.ANSWERS.put("slow.invalid", hanging);
    await()
        .untilAsserted(() -> {
          assertEquals("10.0.0.1", resolve("slow.invalid"));
          assertEquals(
              "no answer for N s",
              resolver.failingNames().getOrDefault("slow.invalid", "").replaceAll("\\d+", "N"));
        });

    hanging.complete("10.0.0.2");
    await().until(() -> resolver.failingNames().isEmpty());
    assertEquals("10.0.0.2", resolve("slow.invalid"));
  }

  @Test
  void aFailedLookupIsReportedAndKeepsTheLastAddress() throws Exception {
    HangingNames.ANSWERS.put("deleted.invalid", completedFuture("10.0.0.1"));
    assertEquals("10.0.0.1", resolve("deleted.invalid"));

    HangingNames.ANSWERS.put("deleted.invalid", failedFuture(new UnknownHostException()));
    await()
        .untilAsserted(() -> {
          assertEquals("10.0.0.1", resolve("deleted.invalid"));
          assertEquals(Map.of("deleted.invalid", "lookup failed"), resolver.failingNames());
        });
    assertThrows(UnknownHostException.class, () -> new HostResolver().resolve("deleted.invalid"));
  }

  private String resolve(String host) throws UnknownHostException {
    return resolver.resolve(host).getFirst().getHostAddress();
  }
}
