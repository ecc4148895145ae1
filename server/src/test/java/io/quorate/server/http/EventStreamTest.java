package io.quorate.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.testing.EventReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the lifetime of event streams, with watches that the test controls. */
@Timeout(30)
class EventStreamTest {
  private static final WatchResponse PROGRESS = WatchResponse.newBuilder().setCursor("c").build();
  private static final WatchResponse LARGE_PUT =
      WatchResponse.newBuilder()
          .addEvents(
              WatchEvent.newBuilder()
                  .setKv(
                      KeyValue.newBuilder()
                          .setValue(ByteString.copyFromUtf8("é\n".repeat(1 << 17)))))
          .build();

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<FakeStream> streams = new CopyOnWriteArrayList<>();
  private HttpServer server = start(Duration.ofSeconds(60));

  private static final class FakeStream implements WatchStream {
    final Queue<Supplier<WatchResponse>> responses = new ConcurrentLinkedQueue<>();
    volatile Runnable listener = () -> {};
    volatile boolean closed;
    volatile boolean isBehind;

    void send(Supplier<WatchResponse> response) {
      responses.add(response);
      listener.run();
    }

    @Override
    public @Nullable WatchResponse poll() {
      Supplier<WatchResponse> next = responses.poll();
      return next == null ? null : next.get();
    }

    @Override
    public @Nullable WatchResponse pollRecent(int maxBytes) {
      return isBehind ? null : poll();
    }

    @Override
    public void putBack() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void requestProgress(long revision) {}

    @Override
    public void onAvailable(Runnable listener) {
      this.listener = listener;
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  private HttpServer start(Duration clientTimeout) {
    HttpServer started =
        FakeNode.startServer(
            FakeNode.config(0, FakeNode.LOCAL_ACCESS, clientTimeout),
            NodeStatus.getDefaultInstance());
    var keys = new FakeKeys();
    var api =
        new KvApi(
            keys,
            keys,
            (_, _) -> {
              var stream = new FakeStream();
              stream.send(() -> PROGRESS);
              streams.add(stream);
              return CompletableFuture.<WatchStream>completedFuture(stream);
            });
    started.serve(api);
    return started;
  }

  @AfterEach
  void stop() {
    server.close();
    http.shutdownNow();
  }

  @Test
  void aFailureIsTheLastEvent() throws Exception {
    try (var events = new EventReader(http, watch())) {
      streams.getFirst().send(() -> LARGE_PUT);
      streams
          .getFirst()
          .send(() -> {
            throw RequestException.of(ErrorCode.ROLLED_BACK, Outcome.NOT_APPLIED, "lost");
          });
      assertEquals("é\n".repeat(1 << 17), events.nextChange().get("value").asText());
      assertEquals("ROLLED_BACK", events.next().get("code").asText());
      assertTrue(events.isAtEnd());
    }
    await().until(() -> streams.getFirst().closed);
  }

  @Test
  void theIdleTimeoutEndsAStalledStreamButNotAnIdleOne() throws Exception {
    server.close();
    server = start(Duration.ofMillis(500));
    try (var idle = new EventReader(http, watch());
        var _ = openStalledStream()) {
      FakeStream stalled = streams.getLast();
      await().until(() -> stalled.closed);
      assertTrue(stalled.responses.size() > 500, "the server read ahead of its client");
      // A large event would itself run into the short timeout if this thread were slow to read it.
      streams.getFirst().send(() -> PROGRESS);
      assertEquals("c", idle.next().get("cursor").asText());
    }
  }

  @Test
  void aStalledWatchIsChargedForThePageThatItHolds() throws Exception {
    // The page must be larger than the socket buffers.
    var page =
        WatchResponse.newBuilder()
            .addAllEvents(Collections.nCopies(100, LARGE_PUT.getEvents(0)))
            .build();
    var memory = FakeNode.PROCESS.requests();
    long charged = memory.reserved() + page.getSerializedSize() / 2;
    try (var _ = openStream()) {
      streams.getLast().isBehind = true;
      streams.getLast().send(() -> page);
      await().until(() -> memory.reserved() > charged);
    }
    await().until(() -> memory.reserved() < charged);
  }

  @Test
  void shutdownEndsStreamsWithoutWaitingForThem() throws Exception {
    try (var events = new EventReader(http, watch());
        var _ = openStalledStream()) {
      server.drain(Duration.ofSeconds(60));
      assertEquals("UNAVAILABLE", events.nextChange().get("code").asText());
      server.close();
      await().until(() -> streams.stream().allMatch(stream -> stream.closed));
    }
  }

  @Test
  void aWatchEndsWhenItsClientLeaves() throws Exception {
    new EventReader(http, watch()).close();
    await()
        .until(() -> {
          streams.getFirst().send(() -> PROGRESS);
          return streams.getFirst().closed;
        });
    var head = watch().method("HEAD", BodyPublishers.noBody()).build();
    assertEquals(200, http.send(head, BodyHandlers.discarding()).statusCode());
    assertTrue(streams.getLast().closed);
  }

  @Test
  void watchesDoNotUseUpTheConnections() throws Exception {
    List<EventReader> readers = new ArrayList<>();
    while (readers.size() <= FakeNode.MAX_CONNECTIONS) {
      readers.add(new EventReader(http, watch()));
    }
    assertEquals(
        200, http.send(request("/v1/leases").build(), BodyHandlers.ofString()).statusCode());
    assertFalse(streams.stream().anyMatch(stream -> stream.closed));
  }

  /** Opens a watch with hundreds of megabytes of events, and never reads them. */
  private Socket openStalledStream() throws IOException {
    Socket socket = openStream();
    for (int i = 0; i < 1000; i++) {
      streams.getLast().send(() -> LARGE_PUT);
    }
    return socket;
  }

  private Socket openStream() throws IOException {
    int before = streams.size();
    var socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    socket
        .getOutputStream()
        .write("GET /v1/watch?key=k HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(UTF_8));
    await().until(() -> streams.size() > before);
    return socket;
  }

  private HttpRequest.Builder watch() {
    return request("/v1/watch?key=k");
  }

  private HttpRequest.Builder request(String target) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + target));
  }
}
