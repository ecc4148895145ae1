package io.quorate.client.internal;

import io.quorate.client.ConsistencyToken;
import io.quorate.client.QuorateException;
import io.quorate.client.Watch;
import io.quorate.client.WatchBuilder;
import io.quorate.client.WatchEvent;
import io.quorate.client.WatchHandle;
import io.quorate.client.WatchListener;
import io.quorate.proto.v1.Empty;
import io.quorate.proto.v1.WatchRequest;
import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Implements {@link WatchBuilder}. Immutable. */
record WatchBuilderImpl(
    ClientContext context,
    CallOptions callOptions,
    WatchRequest request,
    boolean progress,
    Executor executor)
    implements WatchBuilder {

  WatchBuilderImpl(ClientContext context, CallOptions callOptions, WatchRequest.Builder target) {
    this(context, callOptions, target.build(), false, context.loop.watchExecutor());
  }

  private WatchBuilder with(WatchRequest.Builder changed) {
    return new WatchBuilderImpl(context, callOptions, changed.build(), progress, executor);
  }

  @Override
  public WatchBuilder withSnapshot() {
    return with(request.toBuilder().setSnapshot(Empty.getDefaultInstance()));
  }

  @Override
  public WatchBuilder resumeAfter(String cursor) {
    return with(request.toBuilder().setCursor(cursor));
  }

  @Override
  public WatchBuilder startAfter(ConsistencyToken token) {
    return with(request.toBuilder().setAfter(ProtoEncoder.token(token)));
  }

  @Override
  public WatchBuilder startAtRevision(long revision) {

    return with(request.toBuilder().setStartRevision(Ranges.atLeast("revision", revision, 1)));
  }

  @Override
  public WatchBuilder withKeysOnly() {
    return with(request.toBuilder().setKeysOnly(true));
  }

  @Override
  public WatchBuilder withPreviousValues() {
    return with(request.toBuilder().setPrevious(true));
  }

  @Override
  public WatchBuilder withProgress() {
    return new WatchBuilderImpl(context, callOptions, request, true, executor);
  }

  @Override
  public WatchBuilder withExecutor(Executor callbacks) {
    return new WatchBuilderImpl(
        context, callOptions, request, progress, Objects.requireNonNull(callbacks));
  }

  private WatchCall newCall() {
    return new WatchCall(context, callOptions, request, progress);
  }

  @Override
  public Watch open() {
    var call = newCall();
    call.startAndAwait();
    return new WatchImpl(call);
  }

  @Override
  public WatchHandle listen(WatchListener listener) {
    var subscriber = new WatchSubscription.ListenerAdapter(Objects.requireNonNull(listener));
    var call = newCall();
    call.startAndAwait();
    var subscription = new WatchSubscription(call, subscriber, executor);
    call.onChange(subscription::signal);
    subscription.signal();
    return call;
  }

  @Override
  public Flow.Publisher<WatchEvent> publisher() {
    return subscriber -> {
      var call = newCall();
      var subscription = new WatchSubscription(call, Objects.requireNonNull(subscriber), executor);
      call.onChange(subscription::signal);
      call.start();
    };
  }

  /** Lets an application thread pull the events of a watch. */
  private record WatchImpl(WatchCall call) implements Watch {
    @Override
    public Iterator<WatchEvent> iterator() {
      return new Iterator<>() {
        // This keeps the promise of hasNext if another thread closes the watch after it.
        private @Nullable WatchEvent next;

        @Override
        public boolean hasNext() {
          next = await(Long.MAX_VALUE);
          return next != null;
        }

        @Override
        public WatchEvent next() {
          var current = await(Long.MAX_VALUE);
          var event = current == null ? next : current;
          next = null;
          if (event == null) {
            throw new NoSuchElementException("the watch is closed");
          }
          call.buffer.markDelivered(event);
          return event;
        }
      };
    }

    @Override
    public Optional<WatchEvent> poll(Duration timeout) {
      var event = Optional.ofNullable(await(Math.max(0, TimeUnit.NANOSECONDS.convert(timeout))));
      event.ifPresent(call.buffer::markDelivered);
      return event;
    }

    private @Nullable WatchEvent await(long nanos) {
      try {
        return call.buffer.await(nanos);
      } catch (InterruptedException e) {
        throw WatchCall.interrupted();
      } catch (QuorateException failure) {
        throw ClientContext.withCallerStack(failure);
      }
    }

    @Override
    public String cursor() {
      return call.cursor();
    }

    @Override
    public void close() {
      call.close();
    }
  }
}
