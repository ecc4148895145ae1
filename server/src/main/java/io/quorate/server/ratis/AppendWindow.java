package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.ratis.workaround.PrivateField;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCallStreamObserver;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.TimeoutExecutor;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the requests with entries that are in flight to one follower, until they are answered or
 * their stream ends. Ratis 3.3.1 forgets them after a timeout or any rejection, and sends their
 * entries again while the stream is still delivering them (docs/development/design/write-path.md).
 *
 * <p>The window only decides when to send, and has no part in acknowledging entries. Thread-safe.
 * Tested by {@code DelayedAppendsIT}.
 */
final class AppendWindow {
  /** The number of request timeouts after which a stream without replies is replaced. */
  private static final int STALL_TIMEOUTS = 10;

  /** How many times longer a stream may take if its link may merely be slow. */
  private static final long CONGESTION_FACTOR = 6;

  private static final Logger LOG = LoggerFactory.getLogger(AppendWindow.class);

  private final GrpcLogAppender appender;
  private final long stallNanos;

  @GuardedBy("this")
  private final Queue<Long> callIds = new ArrayDeque<>();

  @GuardedBy("this")
  private long lastSentIndex;

  @GuardedBy("this")
  private long progressNanos;

  /** Whether the stream has been congested since its last progress. */
  @GuardedBy("this")
  private boolean congested;

  /** The number of streams that were canceled since the last reply. Each doubles the timeout. */
  @GuardedBy("this")
  private int stalls;

  /** Takes over the timeouts of an appender that has not started yet. */
  AppendWindow(GrpcLogAppender appender) {
    this.appender = appender;
    var properties = appender.getServer().getRaftServer().getProperties();
    TimeDuration timeout = RaftServerConfigKeys.Rpc.requestTimeout(properties);
    this.stallNanos = STALL_TIMEOUTS * timeout.toLong(TimeUnit.NANOSECONDS);
    PrivateField.APPEND_TIMEOUTS.set(appender, new NoTimeouts());
  }

  /** Records a request or a heartbeat. Call under Ratis' lock, before it opens a stream for it. */
  synchronized void onRequest(AppendEntriesRequestProto request) {
    if (isEmpty()) {
      callIds.clear();
      progressNanos = System.nanoTime();
      congested = false;
    }
    if (request.getEntriesCount() > 0) {
      callIds.add(request.getServerRequest().getCallId());
      lastSentIndex = request.getEntriesList().getLast().getIndex();
    }
  }

  /** Records a reply, after Ratis has updated the follower's next index. */
  synchronized void onReply(AppendEntriesReplyProto reply) {
    if (callIds.remove(reply.getServerReply().getCallId())) {
      progressNanos = System.nanoTime();
      congested = false;
      stalls = 0;
    }
  }

  synchronized boolean isEmpty() {
    return callIds.isEmpty() || !hasStream();
  }

  /**
   * Returns whether a request may start at the given index. Unless it continues the requests in
   * flight, it must wait for their replies, which show what the follower still lacks.
   */
  synchronized boolean admits(long index) {
    return isEmpty()
        || (index == lastSentIndex + 1 && callIds.size() < RatisProperties.OUTSTANDING_APPENDS);
  }

  /** Returns whether Ratis would block if it sent entries now, and so send no heartbeats. */
  boolean isCongested() {
    ClientCallStreamObserver<?> stream = stream();
    return stream != null && !stream.isReady();
  }

  /**
   * Cancels a stream that gets no reply, so that Ratis opens another. Call on the appender's
   * thread.
   */
  synchronized void cancelIfStalled() {
    ClientCallStreamObserver<?> stream = callIds.isEmpty() ? null : stream();
    if (stream == null) {
      return;
    }
    congested |= !stream.isReady();
    long waitedNanos = System.nanoTime() - progressNanos;
    if (waitedNanos > (congested ? CONGESTION_FACTOR : 1) * (stallNanos << stalls)) {
      LOG.warn(
          "{} has not replied to entries for {} s; sending them on a new stream",
          appender.getFollowerId(),
          TimeUnit.NANOSECONDS.toSeconds(waitedNanos));
      stalls++;
      stream.cancel("the follower does not reply to entries", null);
    }
  }

  /** Returns false before the first request, and between a failure and the next request. */
  boolean hasStream() {
    return stream() != null;
  }

  private @Nullable ClientCallStreamObserver<?> stream() {
    Object streams = PrivateField.APPEND_STREAMS.find(appender);
    return streams == null
        ? null
        : (ClientCallStreamObserver<?>) PrivateField.ENTRY_STREAM.get(streams);
  }

  private static final class NoTimeouts implements TimeoutExecutor {
    @Override
    public <T extends Throwable> void onTimeout(
        TimeDuration timeout, CheckedRunnable<T> task, Consumer<T> errorHandler) {}

    @Override
    public int getTaskCount() {
      return 0;
    }
  }
}
