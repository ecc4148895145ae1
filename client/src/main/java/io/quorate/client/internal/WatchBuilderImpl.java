package io.quorate.client.internal;

import io.quorate.client.ConsistencyToken;
import io.quorate.client.Watch;
import io.quorate.client.WatchBuilder;
import io.quorate.client.WatchEvent;
import io.quorate.client.WatchHandle;
import io.quorate.client.WatchListener;
import io.quorate.proto.v1.Empty;
import io.quorate.proto.v1.WatchRequest;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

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
    if (revision < 1) {
      throw new IllegalArgumentException(
          "the start revision must be at least 1, but is " + revision);
    }
    return with(request.toBuilder().setStartRevision(revision));
  }

  @Override
  public WatchBuilder withKeysOnly() {
    return with(request.toBuilder().setKeysOnly(true));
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
}
