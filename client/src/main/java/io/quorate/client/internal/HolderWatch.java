package io.quorate.client.internal;

import io.quorate.client.Elections;
import io.quorate.client.KeyValue;
import io.quorate.client.LockHolder;
import io.quorate.client.QuorateException;
import io.quorate.client.WatchBuilder;
import io.quorate.client.WatchEvent;
import io.quorate.retry.Backoff;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * Follows the holder of a lock. Unlike a plain watch, it survives a rollback or an expired cursor,
 * by starting again with a snapshot. A read would not do for that purpose, because it could consume
 * the one error that tells the application about a rollback. Thread-safe.
 */
final class HolderWatch implements Elections.Observation {
  private static final Backoff BACKOFF = new Backoff(10, 1_000);

  /** Receives the state of the lock after each snapshot and each change. */
  interface Listener {
    void onHolder(Optional<LockHolder> holder, WatchEvent.Type cause);
  }

  private final ClientContext context;
  private final Flow.Publisher<WatchEvent> events;
  private final Listener listener;
  private final CompletableFuture<Void> established = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile Flow.@Nullable Subscription subscription;

  /** Whether failures are retried even before the first snapshot. */
  private volatile boolean retries;

  HolderWatch(ClientContext context, WatchBuilder holderKey, Listener listener) {
    this.context = context;
    this.events = holderKey.withSnapshot().publisher();
    this.listener = listener;
  }

  /** Returns the holder that a key records. A key without a lease does not hold the lock. */
  static Optional<LockHolder> holder(KeyValue record) {
    long lease = record.leaseId().orElse(0);
    return lease == 0
        ? Optional.empty()
        : Optional.of(new Results.LockHolder(record.valueString(), record.createRevision(), lease));
  }

  /** Starts the watch in the background, where it retries until it is established. */
  void start() {
    retries = true;
    subscribe(0);
  }

  /** Starts the watch, and blocks until it has read the current holder. */
  void startAndAwait() {
    subscribe(0);
    try {
      established.get();
    } catch (ExecutionException failed) {
      throw ClientContext.withCallerStack(failed);
    } catch (InterruptedException e) {
      close();
      throw WatchCall.interrupted();
    }
  }

  private void subscribe(int failures) {
    if (!ended.isDone()) {
      events.subscribe(new Attempt(failures));
    }
  }

  @Override
  public CompletableFuture<Void> completion() {
    return ended.copy();
  }

  @Override
  public void close() {
    ended.complete(null);
    established.complete(null);
    var current = subscription;
    if (current != null) {
      current.cancel();
    }
  }

  /** One watch, from its snapshot until it fails. */
  private final class Attempt implements Flow.Subscriber<WatchEvent> {
    private int failures;
    private boolean snapshotComplete;
    private boolean inListener;
    private Optional<LockHolder> holder = Optional.empty();

    Attempt(int failures) {
      this.failures = failures;
    }

    @Override
    public void onSubscribe(Flow.Subscription started) {
      subscription = started;
      if (ended.isDone()) {
        started.cancel();
      } else {
        started.request(Long.MAX_VALUE);
      }
    }

    @Override
    public void onNext(WatchEvent event) {
      if (event.type() == WatchEvent.Type.SNAPSHOT_COMPLETE) {
        snapshotComplete = true;
        failures = 0;
        retries = true;
        established.complete(null);
      } else {
        holder =
            event.type() == WatchEvent.Type.PUT
                ? event.kv().flatMap(HolderWatch::holder)
                : Optional.empty();
      }
      if (snapshotComplete) {
        inListener = true;
        listener.onHolder(holder, event.type());
        inListener = false;
      }
    }

    @Override
    public void onError(Throwable error) {
      if (!retries
          || inListener
          || !(error instanceof QuorateException failure && LockAcquisition.isTransient(failure))) {
        ended.completeExceptionally(error);
        established.completeExceptionally(error);
      } else if (context.calls.isClosed() || !context.loop.tryExecute(this::retryLater)) {
        close();
      }
    }

    private void retryLater() {
      var unused = context.loop.schedule(() -> subscribe(failures + 1), BACKOFF.delay(failures));
    }

    @Override
    public void onComplete() {
      close();
    }
  }
}
