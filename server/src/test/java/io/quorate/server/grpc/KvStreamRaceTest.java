package io.quorate.server.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.CallType;
import io.quorate.server.api.Caller;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.Rule;
import io.quorate.testing.TestScale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a client stream loses no messages while another thread keeps waking up the stream's
 * processing task.
 */
class KvStreamRaceTest {
  private static final int FRAMES = TestScale.of(20_000, 200_000, 200_000);

  private final Transport transport = new Transport();
  private final FakeTopology topology = new FakeTopology();
  private final ExecutorService loop = Executors.newSingleThreadExecutor();
  private volatile boolean stopped;

  @AfterEach
  void stop() {
    stopped = true;
    loop.shutdownNow();
  }

  @Test
  void repliesToEveryRequestOnceBeforeTheStreamCompletes() throws InterruptedException {
    KvStream stream = open();
    var _ = Thread.ofPlatform().daemon().start(this::signalContinuously);
    for (int id = 1; id <= FRAMES; id++) {
      assertTrue(
          transport.requested.tryAcquire(20, TimeUnit.SECONDS),
          "the stream did not request another frame");
      ClientFrame frame = ClientFrame.newBuilder().addRequests(TestGrpcServer.write(id)).build();
      loop.execute(() -> stream.onNext(frame.toByteString()));
    }
    loop.execute(stream::onCompleted);
    assertTrue(transport.completed.tryAcquire(20, TimeUnit.SECONDS), "the stream did not complete");
    assertEquals(FRAMES, transport.replies.get());
  }

  private KvStream open() {
    KvStream stream =
        new KvStream(
            transport,
            loop,
            Admission.unrestricted()
                .admit(
                    new CallType("stream", Rule.AUTHENTICATED, CallType.Kind.STREAM, null),
                    Caller.SELF,
                    _ -> {}),
            new FakeWrites(),
            new FakeReads(),
            topology,
            new GrpcErrorMapper("n1"),
            closed -> {});
    stream.open();
    loop.execute(transport.ready);
    return stream;
  }

  private void signalContinuously() {
    while (!stopped) {
      topology.change(topology.current());
    }
  }

  /** A fake transport that is always ready and accepts every frame immediately. */
  private static final class Transport extends ServerCallStreamObserver<ServerFrame> {
    final Semaphore requested = new Semaphore(0);
    final Semaphore completed = new Semaphore(0);
    final AtomicInteger replies = new AtomicInteger();
    Runnable ready = () -> {};

    @Override
    public void request(int count) {
      requested.release(count);
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void onNext(ServerFrame frame) {
      replies.addAndGet(frame.getRepliesCount());
    }

    @Override
    public void onCompleted() {
      completed.release();
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {
      ready = handler;
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void disableAutoRequest() {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {}

    @Override
    public void setCompression(String compression) {}
  }
}
