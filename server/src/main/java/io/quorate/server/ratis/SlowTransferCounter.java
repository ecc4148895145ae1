package io.quorate.server.ratis;

import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerStreamTracer;

/**
 * Counts the bytes of Raft requests that take long to arrive. They show that a large entry is
 * making progress on a slow link, which otherwise looks like a link that drops it. Thread-safe.
 */
final class SlowTransferCounter extends ServerStreamTracer.Factory {
  private static final long SLOW_NANOS = Duration.ofMillis(100).toNanos();

  private final LongAdder bytes = new LongAdder();

  long bytes() {
    return bytes.sum();
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new ServerStreamTracer() {
      private volatile long messageStartNanos;

      @Override
      public void inboundMessage(int sequence) {
        messageStartNanos = System.nanoTime();
      }

      @Override
      public void inboundWireSize(long size) {
        if (System.nanoTime() - messageStartNanos > SLOW_NANOS) {
          bytes.add(size);
        }
      }
    };
  }
}
