package io.quorate.bench.etcd;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.quorate.bench.measurement.WatchLoad;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchGrpc;
import io.quorate.etcd.proto.WatchRequest;
import io.quorate.etcd.proto.WatchResponse;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Watches etcd with one stream for all watchers of a connection, as etcd's own client does. */
record EtcdWatchers(Supplier<ManagedChannel> connect) implements WatchLoad.Watchers {
  private static final long TIMEOUT_SECONDS = 10;

  @Override
  public Runnable open(Consumer<ByteBuffer> onValue) {
    var prefix = ByteString.copyFromUtf8(WatchLoad.PREFIX);
    var end = prefix.toByteArray();
    end[end.length - 1]++;
    var create =
        WatchCreateRequest.newBuilder().setKey(prefix).setRangeEnd(ByteString.copyFrom(end));
    var request = WatchRequest.newBuilder().setCreateRequest(create).build();
    var channels = Stream.generate(connect).limit(WatchLoad.CONNECTIONS).toList();
    for (var channel : channels) {
      var responses = new Responses(onValue);
      var requests = WatchGrpc.newStub(channel).watch(responses);
      for (var i = 0; i < WatchLoad.WATCHERS_PER_CONNECTION; i++) requests.onNext(request);
      responses.established.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }
    return () -> channels.forEach(ManagedChannel::shutdownNow);
  }

  private static final class Responses implements StreamObserver<WatchResponse> {
    final CompletableFuture<Void> established = new CompletableFuture<>();
    private final Consumer<ByteBuffer> onValue;
    private int created;

    Responses(Consumer<ByteBuffer> onValue) {
      this.onValue = onValue;
    }

    @Override
    public void onNext(WatchResponse response) {
      if (response.getCreated() && ++created == WatchLoad.WATCHERS_PER_CONNECTION) {
        established.complete(null);
      }
      for (var event : response.getEventsList()) {
        onValue.accept(event.getKv().getValue().asReadOnlyByteBuffer());
      }
    }

    @Override
    public void onError(Throwable failure) {
      // After the start, the load driver reports the missing events as timeouts.
      established.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {}
  }
}
