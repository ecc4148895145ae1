package io.quorate.server.request.lock;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the limits on lock requests, with a store that never responds. */
class LockServiceTest {
  private static final WatchApi WATCHES = (_, _) -> new CompletableFuture<>();

  private final LockService locks =
      new LockService(new KvApi((_, _, _) -> List.of(), new StalledReads(), WATCHES), WATCHES);

  private static final class StalledReads implements ReadApi {
    @Override
    public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
      return new CompletableFuture<>();
    }

    @Override
    public CompletableFuture<PinnedScan> scan(ScanRequest request, RequestContext context) {
      return new CompletableFuture<>();
    }
  }

  @AfterEach
  void close() {
    locks.close();
  }

  @Test
  void oneClientCannotUseAllOfTheNodesRequests() {
    List<CompletableFuture<AcquireLockReply>> waiting =
        IntStream.range(0, AcquisitionLimiter.MAX_PER_CLIENT)
            .mapToObj(port -> acquire("10.0.0.1:" + port))
            .toList();
    assertFalse(waiting.stream().anyMatch(CompletableFuture::isDone));
    var rejection = assertInstanceOf(RequestException.class, acquire("10.0.0.1:1").exceptionNow());
    assertEquals(ErrorCode.OVERLOADED, rejection.error().getCode());
    assertFalse(acquire("10.0.0.2:1").isDone());

    waiting.getFirst().cancel(true);
    await().until(() -> !acquire("10.0.0.1:1").isDone());
  }

  private CompletableFuture<AcquireLockReply> acquire(String address) {
    return locks.acquire(
        AcquireLockRequest.newBuilder().setName("jobs").setLeaseId(1).setWaitMs(60_000).build(),
        new RequestContext(
            Deadline.after(Duration.ofMinutes(1)), new Caller(Caller.Origin.CLIENT, address)));
  }
}
