package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether this follower accepts the leader's entries. Heartbeats alone do not show that:
 * they also arrive while the logs do not match or every append fails. Thread-safe.
 */
final class FollowerAppendMonitor implements ServerInterceptor {
  /**
   * How long this follower's log may disagree with the leader's before the mismatch is reported,
   * provided that the logs have matched before. Brief mismatches are normal after an election.
   */
  static final Duration MISMATCH_GRACE = Duration.ofSeconds(1);

  static final String MISMATCH = "the log of this node does not match the leader's yet";
  static final String MISSING_ENTRIES = "entries that the leader has sent have not arrived";

  private static final Logger LOG = LoggerFactory.getLogger(FollowerAppendMonitor.class);

  private final LongSupplier nanoTime;
  private final SyncDetector syncs;

  @GuardedBy("this")
  private boolean everMatched;

  @GuardedBy("this")
  private @Nullable Long mismatchSinceNanos;

  @GuardedBy("this")
  private @Nullable String failure;

  /** The index of the last entry in the AppendEntries request that failed. */
  @GuardedBy("this")
  private long failedIndex;

  FollowerAppendMonitor(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.syncs = new SyncDetector(nanoTime);
  }

  /** Records that this node fetches a snapshot, so that no partial sync is logged after it. */
  void onFullSync() {
    var _ = syncs.onFullSync();
  }

  /**
   * Clears the recorded log mismatch with the leader and the last failure to append the leader's
   * entries.
   *
   * @param leader whether this node has become the leader, whose log matches by definition
   */
  synchronized void reset(boolean leader) {
    if (leader) {
      syncs.onLeadership();
    }
    everMatched = leader;
    mismatchSinceNanos = null;
    failure = null;
  }

  /** Returns why this node cannot append the leader's entries, or empty if it can. */
  synchronized Optional<String> blockedReason() {
    if (failure != null) {
      return Optional.of("this node cannot append to its log: " + failure);
    }
    if (!everMatched) {
      return Optional.of(MISMATCH);
    }
    boolean mismatchPersists =
        mismatchSinceNanos != null
            && nanoTime.getAsLong() - mismatchSinceNanos > MISMATCH_GRACE.toNanos();
    return mismatchPersists ? Optional.of(MISSING_ENTRIES) : Optional.empty();
  }

  /**
   * A pending AppendEntries request. A successful reply proves that the logs match up to {@code
   * index}.
   */
  private record Request(long index, int entries, long commitIndex) {
    boolean hasEntries() {
      return entries > 0;
    }
  }

  /**
   * Returns the leader's commit index. Ratis caps {@code leaderCommit} at the request's last entry.
   */
  private static long commitIndex(AppendEntriesRequestProto append) {
    for (CommitInfoProto info : append.getCommitInfosList()) {
      if (info.getServer().getId().equals(append.getServerRequest().getRequestorId())) {
        return info.getCommitIndex();
      }
    }
    return append.getLeaderCommit();
  }

  private void logPartialSync(Request request, AppendEntriesReplyProto reply) {
    boolean matched = reply.getResult() == AppendResult.SUCCESS;
    long needed = matched ? request.index() + 1 - request.entries() : reply.getNextIndex();
    syncs.onReply(needed, request.commitIndex(), matched);
    if (!matched || !request.hasEntries()) {
      return;
    }
    syncs
        .onAppended(request.index() + 1)
        .ifPresent(sync ->
            LOG.info(
                "partial sync: this node lacks {} entries from index {}, and the leader's log"
                    + " still has them",
                sync.entries(),
                sync.firstIndex()));
  }

  private synchronized void onReply(Request request, AppendResult result) {
    if (result == AppendResult.SUCCESS) {
      everMatched = true;
      mismatchSinceNanos = null;
      if (request.hasEntries() || request.index() >= failedIndex) {
        failure = null;
      }
    } else if (result == AppendResult.INCONSISTENCY && mismatchSinceNanos == null) {
      mismatchSinceNanos = nanoTime.getAsLong();
    }
  }

  private synchronized void onFailure(Request request, Status status) {
    failure = String.valueOf(status.getDescription()).lines().findFirst().orElse("");
    failedIndex = request.index();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Map<Long, Request> pending = new ConcurrentHashMap<>();
    ServerCall<Q, R> replies =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R message) {
            if (message instanceof AppendEntriesReplyProto reply) {
              Request request = pending.remove(reply.getServerReply().getCallId());
              if (request != null) {
                onReply(request, reply.getResult());
                if (reply.getResult() != AppendResult.NOT_LEADER) {
                  logPartialSync(request, reply);
                }
              }
            }
            super.sendMessage(message);
          }

          @Override
          public void close(Status status, Metadata trailers) {
            if (!status.isOk() && !call.isCancelled()) {
              pending.values().stream()
                  .filter(Request::hasEntries)
                  .findAny()
                  .ifPresent(request -> onFailure(request, status));
            }
            super.close(status, trailers);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(replies, headers)) {
      @Override
      public void onMessage(Q message) {
        // Only a request that names a log entry can show whether the follower's log matches the
        // leader's. Heartbeats name none while entries are in flight.
        if (message instanceof AppendEntriesRequestProto append
            && (append.getEntriesCount() > 0 || append.hasPreviousLog())) {
          int count = append.getEntriesCount();
          long index =
              count > 0
                  ? append.getEntries(count - 1).getIndex()
                  : append.getPreviousLog().getIndex();
          pending.put(
              append.getServerRequest().getCallId(),
              new Request(index, count, commitIndex(append)));
        } else if (message instanceof AppendEntriesRequestProto) {
          syncs.onContact();
        }
        super.onMessage(message);
      }
    };
  }
}
