package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.TestConfigs;
import io.quorate.server.config.WatchSettings;
import io.quorate.server.request.watch.WatchManager;
import io.quorate.server.request.watch.WatchedState;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the gRPC service on a loopback port, with a real engine and the default limits. */
@Timeout(120)
class WatchServiceTest {
  private final CloseableStack resources = new CloseableStack();
  private final GrpcErrorMapper errors = new GrpcErrorMapper("n1");
  private final GrpcServer server = PlaintextServers.create(0, 4 << 20, errors);
  private WatchedState node;

  @BeforeEach
  void start(@TempDir Path directory) {
    node =
        resources.add(
            new WatchedState(directory, TestConfigs.DEFAULT, WatchManager.Tuning.DEFAULT));
    server.add(new WatchService(node.watches, errors));
    server.start();
    resources.add(() -> server.stop(Duration.ZERO));
  }

  @AfterEach
  void stop() {
    resources.close();
  }

  private ManagedChannel connect() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.port())
            .usePlaintext()
            .directExecutor()
            .flowControlWindow(64 << 10)
            .build();
    resources.add(channel::shutdownNow);
    return channel;
  }

  private static void soon(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(60)).pollInterval(Duration.ofMillis(10)).until(condition);
  }

  /** A call with manual flow control. */
  private static final class Call extends ClientCall.Listener<WatchResponse> {
    final ClientCall<WatchRequest, WatchResponse> call;
    final CompletableFuture<Void> established = new CompletableFuture<>();
    final CompletableFuture<ErrorCode> failure = new CompletableFuture<>();
    final AtomicInteger events = new AtomicInteger();

    Call(ManagedChannel channel, String request, int responses) {
      call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
      call.start(this, new Metadata());
      call.request(responses);
      call.sendMessage(WatchedState.parse(request, WatchRequest.class));
      call.halfClose();
    }

    Call(ManagedChannel channel) {
      this(channel, "prefix: 'a/'", Integer.MAX_VALUE);
    }

    void awaitAnswer() {
      CompletableFuture.anyOf(established, failure).join();
    }

    @Override
    public void onMessage(WatchResponse response) {
      events.addAndGet(response.getEventsCount());
      established.complete(null);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      failure.complete(GrpcErrorMapper.fromStatus(status.asException(trailers)).error().getCode());
    }
  }

  @Test
  void tenThousandWatchesFromOneClientAreLimitedWithoutAffectingOthers() {
    ManagedChannel greedy = connect();
    var calls = new ArrayList<Call>();
    for (int batch = 0; batch < 10; batch++) {
      List<Call> opened = Stream.generate(() -> new Call(greedy)).limit(1_000).toList();
      opened.forEach(Call::awaitAnswer);
      calls.addAll(opened);
    }
    List<Call> open = calls.stream().filter(call -> !call.failure.isDone()).toList();
    assertEquals(TestConfigs.DEFAULT.get(WatchSettings.MAX_PER_CONNECTION), open.size());
    assertTrue(
        calls.stream()
            .allMatch(call -> call.failure.getNow(ErrorCode.OVERLOADED) == ErrorCode.OVERLOADED));

    var other = new Call(connect());
    other.awaitAnswer();
    node.put("a/1", "x");
    soon(() -> other.events.get() == 1 && open.stream().allMatch(call -> call.events.get() == 1));

    greedy.shutdownNow();
    soon(() -> node.watches.openWatches() == 1);
    node.watches.close();
    assertEquals(ErrorCode.UNAVAILABLE, other.failure.join());
  }

  @Test
  void stalledStreamsTakeABoundedAmountOfDataAndLoseNothing() {
    ManagedChannel channel = connect();
    List<Call> stalled =
        Stream.generate(() -> new Call(channel, "prefix: 'a/'", 1)).limit(60).toList();
    stalled.forEach(Call::awaitAnswer);

    // Fill the share first, because it is smaller while another connection has unsent events.
    String large = "v".repeat(1 << 20);
    node.put("a/0", large);
    soon(() -> node.watches.eventsSent() >= 26);
    var healthy = new Call(connect());
    healthy.awaitAnswer();
    node.put("a/1", large);
    node.put("a/2", large);
    node.put("a/last", "x");
    soon(() -> healthy.events.get() == 3);
    assertEquals(26 + 3, node.watches.eventsSent(), "a connection gets four fifths of 32 MiB");

    // Small events still arrive on that connection, even if together they exceed a small response.
    var neighbor = new Call(channel, "prefix: 'b/'", Integer.MAX_VALUE);
    neighbor.awaitAnswer();
    node.write(
        IntStream.range(0, 20)
            .mapToObj(i -> "put { key: 'b/%d' value: '%s' }".formatted(i, "v".repeat(1_000)))
            .toArray(String[]::new));
    node.put("b/large", "v".repeat(10_000));
    soon(() -> neighbor.events.get() == 20);

    // The streams that wait for the budget proceed when others read or are canceled.
    stalled.subList(0, 55).forEach(call -> call.call.cancel("done", null));
    stalled.subList(55, 60).forEach(call -> call.call.request(Integer.MAX_VALUE));
    soon(() -> stalled.subList(55, 60).stream().allMatch(call -> call.events.get() == 4));
    soon(() -> neighbor.events.get() == 21);
  }

  @Test
  void badRequestsGetTypedErrors() {
    ManagedChannel channel = connect();
    assertEquals(
        ErrorCode.INVALID_ARGUMENT, new Call(channel, "key: 'k' cursor: 'x'", 1).failure.join());
    String huge = "key: 'k' cursor: '" + "x".repeat(70_000) + "'";
    assertEquals(ErrorCode.TOO_LARGE, new Call(channel, huge, 1).failure.join());
    assertEquals(0, node.watches.openWatches());
  }
}
