package io.quorate.server.http;

import static io.quorate.server.http.RawHttpClient.put;
import static io.quorate.server.http.RawHttpClient.putHeaders;
import static io.quorate.server.http.RawHttpClient.status;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.KvApi;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class StalledUploadTest {
  private static final int BODY_BYTES = 1 << 20;

  private final FakeKeys keys = new FakeKeys();
  private final HttpServer server =
      FakeNode.startServer(
          FakeNode.config(0, FakeNode.LOCAL_ACCESS, Duration.ofMinutes(5)),
          NodeStatus.getDefaultInstance());
  private final RawHttpClient client = new RawHttpClient(server.port());

  @BeforeEach
  void serve() {
    server.serve(new KvApi(keys, keys, (_, _) -> new CompletableFuture<>()));
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    server.close();
  }

  @Test
  void aBodyThatHasNotArrivedHoldsNoRequestMemory() throws IOException {
    long before = FakeNode.PROCESS.requests().reserved();
    for (int i = 0; i < 50; i++) {
      Socket upload = client.connect(putHeaders("k", BODY_BYTES) + "Expect: 100-continue\r\n\r\n");
      assertEquals(100, status(upload));
    }
    long held = FakeNode.PROCESS.requests().reserved() - before;
    assertTrue(held < BODY_BYTES, "stalled uploads hold " + held + " bytes");
    assertEquals(200, status(client.connect(put("k", "v"))));
  }

  @Test
  void stalledUploadsAreEvictedWhenOthersNeedTheirMemory() throws IOException {
    long uploads = Runtime.getRuntime().maxMemory() / 16 / BODY_BYTES + 2;
    assertTrue(uploads < FakeNode.MAX_CONNECTIONS / 2, "run this test with -Xmx2g");
    String incomplete = putHeaders("k", BODY_BYTES) + "\r\n" + " ".repeat(BODY_BYTES - 1);
    Socket first = client.connect(incomplete);
    for (int i = 1; i < uploads; i++) {
      client.connect(incomplete);
    }
    assertEquals(200, status(client.connect(put("small", "v"))));

    String large = put("large", "v".repeat(BODY_BYTES - 100));
    await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> {
          client.connect(incomplete);
          return first.getInputStream().available() > 0;
        });
    assertEquals(503, status(first));
    await().until(() -> status(client.connect(large)) == 200);
  }
}
