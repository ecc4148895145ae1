package io.quorate.server.ratis.workaround;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Prevents a follower from getting stuck while installing a snapshot. In Ratis 3.3.0, a follower
 * that has downloaded a snapshot installs it on the leader's next InstallSnapshot notification, and
 * rejects all entries until then. The follower stalls permanently if no such notification succeeds,
 * which happens in three cases:
 *
 * <ul>
 *   <li>A new leader still has the entries and sends no notification. This class then discards the
 *       snapshot.
 *   <li>A new leader's log starts earlier, so its notification fails an assertion in Ratis. This
 *       class rewrites the notification to match the first one.
 *   <li>The follower's rejections report the end of its log. If the log ends in a former leader's
 *       uncommitted entries, the leader goes back to sending entries. This class reports the last
 *       committed entry instead.
 * </ul>
 *
 * <p>A follower cannot install the snapshot on its own, because only the notification carries the
 * membership changes that the snapshot covers.
 *
 * <p>Tested by {@code PendingSnapshotTest}.
 */
public final class StalledSnapshotInstallFix implements ServerInterceptor {
  private static final long NONE = RaftLog.INVALID_LOG_INDEX;
  private static final TermIndex NOT_FETCHED = TermIndex.valueOf(0, NONE);

  private final Supplier<RaftServer.@Nullable Division> division;
  private final LongConsumer discard;
  private volatile @Nullable Installation cached;

  /**
   * Creates the interceptor.
   *
   * @param division a supplier of the local Raft member, which returns null while the member is not
   *     running
   * @param discard the action that deletes the fetched snapshot ending at the given index; it may
   *     block
   */
  public StalledSnapshotInstallFix(
      Supplier<RaftServer.@Nullable Division> division, LongConsumer discard) {
    this.division = division;
    this.discard = discard;
  }

  /**
   * References to the private fields in which Ratis tracks a snapshot installation.
   *
   * @param first the log index in the leader's first InstallSnapshot notification
   * @param fetched the last log position that the snapshot covers, once it has been downloaded
   */
  private record Installation(
      RaftServer.Division division, AtomicLong first, AtomicReference<TermIndex> fetched) {
    // The casts are safe, because they match the declared types of Ratis' private fields.
    @SuppressWarnings("unchecked")
    static Installation of(RaftServer.Division division) {
      Object handler = PrivateField.SNAPSHOT_HANDLER.get(division);
      return new Installation(
          division,
          (AtomicLong) PrivateField.SNAPSHOT_IN_PROGRESS.get(handler),
          (AtomicReference<TermIndex>) PrivateField.SNAPSHOT_INSTALLED.get(handler));
    }
  }

  /** Returns whether a snapshot is being downloaded or is waiting to be installed. */
  public boolean exists() {
    return pending() != null;
  }

  private @Nullable Installation pending() {
    RaftServer.Division current = division.get();
    if (current == null) {
      return null;
    }
    Installation installation = cached;
    if (installation == null || !installation.division().equals(current)) {
      installation = Installation.of(current);
      cached = installation;
    }
    return installation.first().get() == NONE ? null : installation;
  }

  // The cast is safe, because a rewritten message has the same type as the original.
  @Override
  @SuppressWarnings("unchecked")
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall<Q, R> correctingCall =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply ? (R) corrected(reply) : message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(correctingCall, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
          discardIfSuperseded(append);
        }
        super.onMessage(
            message instanceof InstallSnapshotRequestProto notification
                ? (Q) corrected(notification)
                : message);
      }
    };
  }

  /**
   * Discards a downloaded snapshot if the current leader sends log entries. A leader that sends
   * entries will not ask this follower to install the snapshot.
   */
  private void discardIfSuperseded(AppendEntriesRequestProto request) {
    Installation pending = pending();
    if (pending == null
        || request.getLeaderTerm() < pending.division().getInfo().getCurrentTerm()) {
      return;
    }
    long end = pending.fetched().getAndSet(NOT_FETCHED).getIndex();
    if (end == NONE) {
      return;
    }
    try {
      // Delete the downloaded snapshot before clearing Ratis' installation state, because a new
      // download can start as soon as that state is cleared.
      discard.accept(end);
    } finally {
      synchronized (pending.division()) {
        pending.first().set(NONE);
      }
    }
  }

  private InstallSnapshotRequestProto corrected(InstallSnapshotRequestProto notification) {
    Installation pending = pending();
    if (pending == null) {
      return notification;
    }
    var corrected = notification.toBuilder();
    var first = corrected.getNotificationBuilder().getFirstAvailableTermIndexBuilder();
    first.setIndex(Math.max(first.getIndex(), pending.first().get()));
    return corrected.build();
  }

  private AppendEntriesReplyProto corrected(AppendEntriesReplyProto reply) {
    return reply.getResult() == AppendResult.INCONSISTENCY && exists()
        ? reply.toBuilder()
            .setNextIndex(Math.min(reply.getNextIndex(), reply.getFollowerCommit() + 1))
            .build()
        : reply;
  }
}
