package io.quorate.server.request.lock;

import static io.quorate.server.api.ClientKeys.client;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WatchApi;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LockQueuesTest {
  private static final LockKeys KEYS = LockKeys.of("job");
  private final RequestMemoryLimiter memory = ProcessResources.unshared().requests();

  private final ExecutorService threads = Executors.newCachedThreadPool();

  @AfterEach
  void stop() {
    threads.shutdownNow();
    threads.close();
  }

  @Test
  void onlyTheWaitsInALongQueueFailWhileMemoryIsShort() throws Exception {
    try (var held = memory.open(client("another client"))) {
      held.resize(Runtime.getRuntime().maxMemory());
      var failure = assertThrows(ExecutionException.class, () -> waitAtTheEndOf(2_000));
      assertEquals(
          ErrorCode.OVERLOADED,
          assertInstanceOf(RequestException.class, failure.getCause()).error().getCode());
      waitAtTheEndOf(100);
    }
    waitAtTheEndOf(2_000);
  }

  /** Joins a queue, and returns once its copy has accepted all places. */
  private void waitAtTheEndOf(int places) throws Exception {
    var snapshot = WatchResponse.newBuilder();
    KeyValue.Builder place = KeyValue.newBuilder();
    for (int lease = 1; lease <= places; lease++) {
      place.setKey(KEYS.waiter(lease)).setLeaseId(lease).setCreateRevision(lease);
      snapshot.addEventsBuilder().setType(WatchEvent.Type.PUT).setKv(place);
    }
    var complete = WatchResponse.newBuilder().setSnapshotComplete(true).setRevision(places);
    var stream = new ScriptedWatch(new ArrayDeque<>(List.of(snapshot.build(), complete.build())));
    var waiter = new LockQueue.Waiter(place.build(), places, _ -> new CompletableFuture<>());
    var queues =
        new LockQueues((_, _) -> CompletableFuture.completedFuture(stream), threads, memory);
    var _ = queues.join(KEYS, waiter);
    waiter.caughtUp.get(30, TimeUnit.SECONDS);
  }

  private record ScriptedWatch(Queue<WatchResponse> responses) implements WatchApi.WatchStream {
    @Override
    public @Nullable WatchResponse poll() {
      return responses.poll();
    }

    @Override
    public @Nullable WatchResponse pollRecent(int maxBytes) {
      return poll();
    }

    @Override
    public void putBack() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void requestProgress(long revision) {}

    @Override
    public void onAvailable(Runnable listener) {}

    @Override
    public void close() {}
  }
}
