package io.quorate.server.raft.ratis.workaround;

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
 * Brings every full sync to an end. In Ratis 3.3.0 a member that has fetched a checkpoint installs
 * it at the leader's next notice, and refuses all entries until then. It stands still for good when
 * no such notice gets through:
 *
 * <ul>
 *   <li>A later leader has the entries and sends no notice. Here the checkpoint is discarded.
 *   <li>A later leader's log begins earlier, and its notice fails an assertion. Here it counts as
 *       the first notice once more.
 *   <li>The member's refusals name the end of its log. If that is a former leader's tail, the
 *       leader goes back to sending entries. Here they name the end of what is committed.
 * </ul>
 *
 * <p>A member does not install by itself, because only a notice tells it of the changes of members
 * that the checkpoint skips.
 *
 * <p>No issue is known. Held by {@code PendingCheckpointTest}.
 */
public final class PendingCheckpoint implements ServerInterceptor {
  private static final long NONE = RaftLog.INVALID_LOG_INDEX;
  private static final TermIndex NOT_FETCHED = TermIndex.valueOf(0, NONE);

  private final Supplier<RaftServer.@Nullable Division> division;
  private final LongConsumer discard;
  private volatile @Nullable Installation known;

  /**
   * @param division null while it does not run
   * @param discard deletes the fetched checkpoint that ends at this index; may block
   */
  public PendingCheckpoint(Supplier<RaftServer.@Nullable Division> division, LongConsumer discard) {
    this.division = division;
    this.discard = discard;
  }

  /**
   * Ratis' own fields.
   *
   * @param first the index that the first notice has named
   * @param fetched where the checkpoint ends, once it is here
   */
  private record Installation(
      RaftServer.Division division, AtomicLong first, AtomicReference<TermIndex> fetched) {
    @SuppressWarnings("unchecked") // as Ratis declares it
    static Installation of(RaftServer.Division division) {
      Object handler = PrivateField.of(division, "snapshotInstallationHandler");
      return new Installation(
          division,
          (AtomicLong) PrivateField.of(handler, "inProgressInstallSnapshotIndex"),
          (AtomicReference<TermIndex>) PrivateField.of(handler, "installedSnapshotTermIndex"));
    }
  }

  /** Whether a checkpoint is being fetched, or waits to be installed. */
  public boolean exists() {
    return pending() != null;
  }

  private @Nullable Installation pending() {
    RaftServer.Division current = division.get();
    if (current == null) {
      return null;
    }
    Installation installation = known;
    if (installation == null || !installation.division().equals(current)) {
      installation = Installation.of(current);
      known = installation;
    }
    return installation.first().get() == NONE ? null : installation;
  }

  @Override
  @SuppressWarnings("unchecked") // each message keeps its type
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall<Q, R> answers =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply ? (R) mended(reply) : message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(answers, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
          giveWayTo(append);
        }
        super.onMessage(
            message instanceof InstallSnapshotRequestProto notice ? (Q) mended(notice) : message);
      }
    };
  }

  /** A leader that wants a checkpoint installed sends no entries. */
  private void giveWayTo(AppendEntriesRequestProto entries) {
    Installation pending = pending();
    if (pending == null
        || entries.getLeaderTerm() < pending.division().getInfo().getCurrentTerm()) {
      return;
    }
    long end = pending.fetched().getAndSet(NOT_FETCHED).getIndex();
    if (end == NONE) {
      return;
    }
    try {
      discard.accept(end); // first: no other fetch begins meanwhile
    } finally {
      synchronized (pending.division()) {
        pending.first().set(NONE);
      }
    }
  }

  private InstallSnapshotRequestProto mended(InstallSnapshotRequestProto notice) {
    Installation pending = pending();
    if (pending == null) {
      return notice;
    }
    var mended = notice.toBuilder();
    var first = mended.getNotificationBuilder().getFirstAvailableTermIndexBuilder();
    first.setIndex(Math.max(first.getIndex(), pending.first().get()));
    return mended.build();
  }

  private AppendEntriesReplyProto mended(AppendEntriesReplyProto reply) {
    return reply.getResult() == AppendResult.INCONSISTENCY && exists()
        ? reply.toBuilder()
            .setNextIndex(Math.min(reply.getNextIndex(), reply.getFollowerCommit() + 1))
            .build()
        : reply;
  }
}
