package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the unary calls and Scan of the Kv service over a real connection. */
class KvServiceTest {
  @Test
  void servesWritesAndReads() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      assertEquals(
          7, server.blocking().write(TestGrpcServer.put(7, 1)).getResult().getPut().getVersion());
      assertTrue(server.blocking().read(ReadRequest.getDefaultInstance()).getGet().getFound());
    }
  }

  @Test
  void anIdempotencyKeyCannotReplayTheResultOfAnotherOperation() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      server.writes.paused = true;
      var put = TestGrpcServer.put(0, 1).toBuilder().clearSessionId();
      put.getIdempotencyKeyBuilder().setKey("a");
      var lookup = put.clone();
      lookup.getOperationBuilder().getResolveBuilder();
      for (var write : List.of(put, put, lookup)) {
        int sent = server.writes.pending.size();
        var _ = KvGrpc.newFutureStub(server.channel).write(write.build());
        await().until(() -> server.writes.pending.size() > sent);
      }
      var keys =
          server.writes.pending.stream().map(write -> write.request().getIdempotencyKey()).toList();
      assertEquals(keys.get(0), keys.get(1));
      assertNotEquals(keys.get(0), keys.get(2));
    }
  }

  @Test
  void aRejectedWriteCarriesTheErrorInTheTrailer() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      var failure =
          assertThrows(
              StatusRuntimeException.class,
              () -> server.blocking().write(TestGrpcServer.put(1, TestGrpcServer.VALUE_BYTES + 1)));
      assertEquals(Status.Code.INVALID_ARGUMENT, failure.getStatus().getCode());
      RequestException decoded = GrpcErrorMapper.fromStatus(failure);
      assertEquals(ErrorCode.TOO_LARGE, decoded.error().getCode());
      assertEquals(Outcome.NOT_APPLIED, decoded.error().getOutcome());
      assertEquals("n1", decoded.error().getNode());
      assertEquals(
          "value of 1001 bytes; this node accepts at most 1000 (limits.value_bytes)",
          decoded.error().getMessage());
    }
  }

  @Test
  void rejectsAnOversizedMessageBeforeReadingIt() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      var failure =
          assertThrows(
              StatusRuntimeException.class,
              () ->
                  server
                      .blocking()
                      .write(TestGrpcServer.put(1, TestGrpcServer.MESSAGE_BYTES + (1 << 20))));
      assertEquals(Status.Code.RESOURCE_EXHAUSTED, failure.getStatus().getCode());
      assertEquals(ErrorCode.TOO_LARGE, GrpcErrorMapper.fromStatus(failure).error().getCode());
    }
  }

  @Test
  void usesTheGrpcDeadlineIfItIsEarlier() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      server.writes.paused = true;
      assertThrows(
          StatusRuntimeException.class,
          () ->
              KvGrpc.newBlockingStub(server.channel)
                  .withDeadlineAfter(300, TimeUnit.MILLISECONDS)
                  .write(TestGrpcServer.put(1, 1)));
      await().until(() -> server.writes.pending.size() == 1);
      assertTrue(
          server
                  .writes
                  .pending
                  .getFirst()
                  .context()
                  .deadline()
                  .remaining()
                  .compareTo(Duration.ofMillis(300))
              < 0);
    }
  }

  @Test
  void aScanStreamsItsPagesAndReleasesItsSnapshot() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      Iterator<ScanPage> pages = server.blocking().scan(ScanRequest.getDefaultInstance());
      int count = 0;
      while (pages.hasNext()) {
        pages.next();
        count++;
      }
      assertEquals(3, count);
      await().until(() -> server.reads.pinned.get() == 0);
    }
  }

  @Test
  void aFailedScanReportsTheErrorAndReleasesItsSnapshot() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      server.reads.failAtPage = 1;
      Iterator<ScanPage> pages = server.blocking().scan(ScanRequest.getDefaultInstance());
      pages.next();
      assertEquals(
          ErrorCode.DATA_CORRUPT, code(assertThrows(StatusRuntimeException.class, pages::next)));
      await().until(() -> server.reads.pinned.get() == 0);
      Iterator<ScanPage> rejected =
          server.blocking().scan(ScanRequest.newBuilder().setLimit(7).build());
      assertEquals(
          ErrorCode.UNAVAILABLE, code(assertThrows(StatusRuntimeException.class, rejected::next)));
    }
  }

  @Test
  void buffersFewPagesForASlowReader() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      server.reads.valueBytes = 100_000;
      server.reads.pages = 100;
      SlowReader reader = scan(server);
      reader.requests().request(1);
      await().until(() -> reader.pages.get() == 1);
      await()
          .during(Duration.ofMillis(300))
          .atMost(Duration.ofSeconds(20))
          .until(() -> server.reads.pagesRead.get() <= 8);
      reader.requests().request(1_000);
      await().atMost(Duration.ofSeconds(20)).until(() -> reader.completed);
      assertEquals(100, reader.pages.get());
    }
  }

  @Test
  void aStalledScanExpiresAndReleasesItsSnapshot() {
    try (TestGrpcServer server = new TestGrpcServer(Duration.ofMillis(300))) {
      server.reads.valueBytes = 1_000_000;
      server.reads.pages = 100;
      SlowReader reader = scan(server);
      await().until(() -> server.reads.unpinned.get() == 1);
      reader.requests().request(1_000);
      await().until(() -> reader.failure != null);
      assertEquals(ErrorCode.PAGE_EXPIRED, code(java.util.Objects.requireNonNull(reader.failure)));
    }
  }

  @Test
  void aCanceledScanReleasesItsSnapshot() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      server.reads.valueBytes = 1_000_000;
      server.reads.pages = 100;
      SlowReader reader = scan(server);
      reader.requests().request(1);
      await().until(() -> reader.pages.get() == 1);
      reader.requests().cancel("gone", null);
      await().until(() -> server.reads.pinned.get() == 0);
    }
  }

  private static ErrorCode code(Throwable failure) {
    return GrpcErrorMapper.fromStatus(failure).error().getCode();
  }

  private static SlowReader scan(TestGrpcServer server) {
    SlowReader reader = new SlowReader();
    KvGrpc.newStub(server.channel).scan(ScanRequest.getDefaultInstance(), reader);
    return reader;
  }

  private static final class SlowReader implements ClientResponseObserver<ScanRequest, ScanPage> {
    final AtomicInteger pages = new AtomicInteger();
    volatile boolean completed;
    volatile @Nullable Throwable failure;
    private volatile @Nullable ClientCallStreamObserver<ScanRequest> requests;

    ClientCallStreamObserver<ScanRequest> requests() {
      return java.util.Objects.requireNonNull(requests);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<ScanRequest> requests) {
      requests.disableAutoRequestWithInitial(0);
      this.requests = requests;
    }

    @Override
    public void onNext(ScanPage page) {
      pages.incrementAndGet();
    }

    @Override
    public void onError(Throwable cause) {
      failure = cause;
    }

    @Override
    public void onCompleted() {
      completed = true;
    }
  }
}
