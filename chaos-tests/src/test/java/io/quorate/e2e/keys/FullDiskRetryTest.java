package io.quorate.e2e.keys;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.ReplicatedNodes;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
@Timeout(120)
class FullDiskRetryTest {
  @Test
  void aRetryOfAnAppliedWriteGetsItsResult(@TempDir Path directory) throws Exception {
    try (var nodes = new ReplicatedNodes(directory, "async", 1)) {
      var address = nodes.httpAddress("n1");
      nodes.start("n1");
      soon().until(() -> put(address, "applied").statusCode() / 100 == 2);

      nodes.stop("n1");
      nodes.set("disk.min_free_bytes", "1024TiB");
      nodes.start("n1");
      try (var client = nodes.client("n1").build()) {
        assertEquals("v", client.kv().get("applied").kv().orElseThrow().valueString());
      }
      soon().until(() -> put(address, "new-" + System.nanoTime()).statusCode() == 507);

      var retry = put(address, "applied");
      assertEquals(2, retry.statusCode() / 100, retry.body());
      assertEquals(Optional.of("true"), retry.headers().firstValue("Idempotency-Replayed"));
    }
  }

  /** Writes a key, whose name is also the idempotency key. */
  private static HttpResponse<String> put(String address, String key)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://%s/v1/keys/%s".formatted(address, key)))
            .header("Idempotency-Key", key)
            .header("Content-Type", "application/json")
            .PUT(BodyPublishers.ofString("{\"value\":\"v\"}"));
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request.build(), BodyHandlers.ofString());
    }
  }
}
