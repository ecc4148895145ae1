package io.quorate.client.internal;

import io.quorate.client.WatchEvent;
import io.quorate.client.WatchListener;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Pushes the events of a watch to a subscriber, following the Reactive Streams rules. Thread-safe:
 * at most one task of the executor calls the subscriber at a time.
 */
final class WatchSubscription implements Flow.Subscription {
  /** How many events a task delivers before it lets the executor run other tasks. */
  private static final int EVENTS_PER_TASK = 1_000;

  private final WatchCall call;
  private final Flow.Subscriber<? super WatchEvent> subscriber;
  private final Executor executor;
  private final AtomicLong demand = new AtomicLong();

  /** The number of signals that no task has handled yet. A task is active unless it is zero. */
  private final AtomicInteger signals = new AtomicInteger();

  /** Whether the subscriber has canceled, or has received its last call. */
  private volatile boolean done;

  /** An error that ends the subscription at once, without delivering the buffered events. */
  private volatile @Nullable RuntimeException abort;

  private boolean subscribed;

  WatchSubscription(
      WatchCall call, Flow.Subscriber<? super WatchEvent> subscriber, Executor executor) {
    this.call = call;
    this.subscriber = subscriber;
    this.executor = executor;
  }

  /** Adapts a listener to a subscriber with unlimited demand. */
  record ListenerAdapter(WatchListener listener) implements Flow.Subscriber<WatchEvent> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(WatchEvent event) {
      listener.onEvent(event);
    }

    @Override
    public void onError(Throwable error) {
      listener.onError(error);
    }

    @Override
    public void onComplete() {}
  }

  @Override
  public void request(long count) {
    if (count <= 0) {
      abort = new IllegalArgumentException("the requested count must be positive; found " + count);
    } else {
      demand.updateAndGet(current -> current + Math.min(count, Long.MAX_VALUE - current));
    }
    signal();
  }

  @Override
  public void cancel() {
    done = true;
    call.close();
  }

  /** Makes sure that a task examines the buffer and the demand after this call. */
  void signal() {
    if (!done && signals.getAndIncrement() == 0) {
      submit();
    }
  }

  private void submit() {
    try {
      executor.execute(this::run);
    } catch (RejectedExecutionException e) {
      abort = e;
      run();
    }
  }

  private void run() {
    try {
      var handled = signals.get();
      while (handled != 0) {
        if (!deliver()) {
          submit();
          return;
        }
        handled = signals.addAndGet(-handled);
      }
    } catch (Throwable e) {
      if (!done) {
        cancel();
        subscriber.onError(e);
      }
    }
  }

  /** Delivers what the subscriber can take. Returns false if it stopped to yield the thread. */
  private boolean deliver() {
    if (!subscribed) {
      subscribed = true;
      subscriber.onSubscribe(this);
    }
    for (var count = 0; count < EVENTS_PER_TASK; count++) {
      if (done) {
        return true;
      }
      if (call.buffer.isClosed()) {
        done = true;
        subscriber.onComplete();
        return true;
      }
      var event = call.buffer.peek();
      var error = abort;
      if (error != null) {
        throw error;
      }
      if (event == null || demand.get() == 0) {
        return true;
      }
      demand.decrementAndGet();
      subscriber.onNext(event);
      call.buffer.markDelivered(event);
    }
    return false;
  }
}
