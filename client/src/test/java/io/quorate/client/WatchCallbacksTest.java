package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.proto.v1.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests watch listeners and publishers. */
@Timeout(60)
class WatchCallbacksTest {
  private final FakeCluster cluster = new FakeCluster(1);
  private final FakeWatch server = cluster.watch;
  private final QuorateClient client = cluster.client().timeout(Duration.ofSeconds(20)).build();
  private final WatchBuilder all = client.kv().watchPrefix("");

  private static final class Recorder implements Flow.Subscriber<WatchEvent>, WatchListener {
    final List<Long> revisions = new CopyOnWriteArrayList<>();
    final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    volatile Consumer<WatchEvent> action = event -> {};

    @Override
    public void onSubscribe(Flow.Subscription granted) {
      subscription.complete(granted);
    }

    @Override
    public void onNext(WatchEvent event) {
      action.accept(event);
      revisions.add(event.revision());
    }

    @Override
    public void onEvent(WatchEvent event) {
      onNext(event);
    }

    @Override
    public void onError(Throwable error) {
      ended.completeExceptionally(error);
    }

    @Override
    public void onComplete() {
      ended.complete(null);
    }

    Throwable error() {
      var cause = assertThrows(ExecutionException.class, ended::get).getCause();
      return assertInstanceOf(Throwable.class, cause);
    }
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private static Recorder subscribe(WatchBuilder builder) throws Exception {
    var subscriber = new Recorder();
    builder.publisher().subscribe(subscriber);
    subscriber.subscription.get();
    return subscriber;
  }

  @Test
  void aListenerReceivesAllEventsAndThenTheFinalError() {
    var listener = new Recorder();
    try (var watch = all.listen(listener)) {
      server.cutAfter(100, FakeWatch.Cut.CONNECTION);
      var expected = server.append(3_000, 0);
      await().until(() -> watch.cursor().equals("3000"));
      server.failStreams(ErrorCode.ROLLED_BACK);
      assertInstanceOf(RolledBackException.class, listener.error());
      assertEquals(expected, listener.revisions);
    }
  }

  @Test
  void aListenerThatThrowsEndsTheWatchBeforeThatEvent() {
    var listener = new Recorder();
    var failure = new IllegalStateException();
    listener.action =
        event -> {
          if (event.revision() == 2) {
            throw failure;
          }
        };
    try (var watch = all.listen(listener)) {
      server.append(3, 0);
      assertSame(failure, listener.error());
      assertEquals("1", watch.cursor());
      await().until(() -> server.streams() == 0);
    }
  }

  @Test
  void aListenerMayBlockOnCallsOfItsOwnClient() {
    var listener = new Recorder();
    listener.action = event -> client.kv().async().get(Bytes.utf8("key")).join();
    try (var watch = all.listen(listener)) {
      server.append(3, 0);
      await().until(() -> watch.cursor().equals("3"));
    }
  }

  @Test
  void aSubscriberReceivesOnlyWhatItRequestsAndStopsTheNode() throws Exception {
    var subscriber = subscribe(all);
    var subscription = subscriber.subscription.get();
    var expected = server.append(300, 100_000);
    subscription.request(3);
    await()
        .during(Duration.ofMillis(300))
        .until(() -> subscriber.revisions.size() == 3 && server.sentBytes() < 7 << 20);
    subscription.request(Long.MAX_VALUE);
    subscription.request(Long.MAX_VALUE);
    await().until(() -> subscriber.revisions.equals(expected));
    subscription.cancel();
    await().until(() -> server.streams() == 0);
    assertFalse(subscriber.ended.isDone());
  }

  @Test
  void requestingFromOnNextDoesNotRecurse() throws Exception {
    var subscriber = subscribe(all.withExecutor(Runnable::run));
    var subscription = subscriber.subscription.get();
    var expected = server.append(5_000, 0);
    subscriber.action = event -> subscription.request(1);
    subscription.request(1);
    await().until(() -> subscriber.revisions.equals(expected));
  }

  @Test
  void errorsReachASubscriberThatHasRequestedNothing() throws Exception {
    var invalid = subscribe(all);
    invalid.subscription.get().request(0);
    assertInstanceOf(IllegalArgumentException.class, invalid.error());
    var rejected =
        subscribe(
            all.withExecutor(task -> {
              throw new RejectedExecutionException();
            }));
    assertInstanceOf(RejectedExecutionException.class, rejected.error());
    server.refusal = node -> ErrorCode.CURSOR_EXPIRED;
    assertInstanceOf(CursorExpiredException.class, subscribe(all.resumeAfter("0")).error());
  }

  @Test
  void closingTheClientCompletesASubscriber() throws Exception {
    var subscriber = subscribe(all);
    client.close();
    subscriber.ended.get();
  }
}
