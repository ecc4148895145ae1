package io.quorate.server.ratis.workaround;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.Logger;

/**
 * Ensures that a follower acknowledges only entries that are in its log and fsynced, and only while
 * it is still in the request's term. Ratis 3.3.1 also acknowledges other entries, which can lose an
 * acknowledged write. Thread-safe.
 *
 * <p>Tested by {@code DurableAppendInterceptorTest}, {@code OverlappingAppendsTest} and {@code
 * AcknowledgedAppendsIT}.
 */
/*
 * Ratis 3.3.1 sends false acknowledgments in three cases (docs/development/design/ratis-workarounds.md).
 *
 * First, an append that starts at the same index as an in-flight append is treated as a duplicate,
 * regardless of its length (NavigableIndices.alreadyExists), so entries are acknowledged that were
 * never appended. The leader then assumes for the whole term that the follower has them, and sends
 * only heartbeats. Disabling append composition avoids this case, but not the other two.
 *
 * Second, an append whose entries are all in the log already is acknowledged immediately, whether
 * or not they have been fsynced.
 *
 * Third, the term is checked under a lock, but the entries are appended after the lock is
 * released. In between, the follower may vote for a later leader that lacks the entries, or accept
 * that leader's entries.
 *
 * This class therefore admits appends with entries one at a time across all connections, and
 * verifies every successful reply before it is sent. A reply to entries that fails the check
 * becomes INCONSISTENCY, which makes the leader resend the entries.
 *
 * Ratis also never repeats an acknowledgment that was lost with its connection, and the leader does
 * not resend entries that the follower has. The reply to a heartbeat therefore acknowledges the
 * request's previous entry, as in figure 2 of the Raft paper, if that entry passes the same check.
 */
public final class DurableAppendInterceptor implements ServerInterceptor {
  /**
   * The maximum number of entries that may be waiting for an fsync while the disk is still
   * considered to be keeping up. At this level, Ratis' write queue is far from full.
   */
  private static final int MAX_UNFLUSHED_ENTRIES = 8;

  private final FollowerLog log;
  private final Logger logger;
  private final Object appendLock = new Object();

  /**
   * The sequence number of the last AppendEntries request that was passed to Ratis. Requests that
   * contain entries are numbered in the order in which they are passed on.
   */
  @GuardedBy("appendLock")
  private long lastSequence;

  private final AtomicLong receivedBytes = new AtomicLong();

  /**
   * The sequence number of the last AppendEntries request that truncates this follower's log,
   * because it overwrites entries of an older term.
   */
  private volatile long lastTruncationSequence;

  /**
   * The sequence number of an AppendEntries request up to which all log truncations that the
   * requests caused are known to be on disk.
   */
  private volatile long settledSequence;

  /** The index of the last entry in the last AppendEntries request that was passed to Ratis. */
  private volatile long lastIndex;

  /** The term of the last heartbeat that waited for the appends before it. */
  private volatile long heartbeatTerm;

  /**
   * Creates the interceptor.
   *
   * @param logger the logger for rejected acknowledgments
   */
  public DurableAppendInterceptor(FollowerLog log, Logger logger) {
    this.log = log;
    this.logger = logger;
  }

  /**
   * An AppendEntries request that has been passed to Ratis and awaits its reply.
   *
   * @param sequence the number of the request, or 0 for a heartbeat
   * @param last the last entry of the request, or the previous entry of a heartbeat
   * @param extendsLog whether the request contains new entries. If so, Ratis replies only after
   *     they are fsynced, which implies that all earlier requests have been written too.
   */
  private record AdmittedAppend(long sequence, long term, TermIndex last, boolean extendsLog) {}

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    VerifyingCall<Q, R> verifyingCall = new VerifyingCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(verifyingCall, headers)) {
      private boolean startsElection;

      @Override
      public void onMessage(Q message) {
        startsElection = message instanceof StartLeaderElectionRequestProto;
        if (message instanceof AppendEntriesRequestProto heartbeat
            && heartbeat.getEntriesCount() == 0
            && heartbeat.hasPreviousLog()) {
          TermIndex previous = TermIndex.valueOf(heartbeat.getPreviousLog());
          verifyingCall.track(
              heartbeat.getServerRequest().getCallId(),
              new AdmittedAppend(0, heartbeat.getLeaderTerm(), previous, false));
        }
        if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
          synchronized (appendLock) {
            AdmittedAppend admitted = admit(append);
            verifyingCall.track(append.getServerRequest().getCallId(), admitted);
            super.onMessage(message);
            // This request or an earlier one truncates the log, so ask the log writer to report
            // when the truncation is on disk. Waiting for Ratis' reply instead would be
            // unreliable, because the reply is lost if the stream breaks.
            if (lastTruncationSequence > settledSequence) {
              log.afterQueuedWrites(() -> settle(admitted.sequence()));
            }
          }
        } else if (message instanceof AppendEntriesRequestProto heartbeat
            && heartbeat.getLeaderTerm() > heartbeatTerm) {
          // An earlier leader's append may have passed the term check. It must not truncate an
          // entry after this heartbeat has committed it.
          synchronized (appendLock) {
            super.onMessage(message);
            heartbeatTerm = heartbeat.getLeaderTerm();
          }
        } else {
          super.onMessage(message);
        }
      }

      // Block appends while a request to start an election is handled. That request is a unary
      // call, whose handler gRPC invokes from this callback.
      @Override
      public void onHalfClose() {
        if (startsElection) {
          withAppendsBlocked(() -> {
            super.onHalfClose();
            return true;
          });
        } else {
          super.onHalfClose();
        }
      }
    };
  }

  /**
   * Runs the task while no AppendEntries request is being processed. This is used to start an
   * election safely. Ratis checks a request's term and appends its entries in two steps, and the
   * term must not change in between.
   */
  public <T> T withAppendsBlocked(Supplier<T> task) {
    synchronized (appendLock) {
      return task.get();
    }
  }

  /**
   * Returns whether the disk is keeping up, so that the log can accept the next append without
   * blocking.
   */
  public boolean isDiskKeepingUp() {
    return lastIndex - log.flushedIndex() <= MAX_UNFLUSHED_ENTRIES;
  }

  /**
   * Returns the number of bytes of log entries that this node has received from leaders since it
   * started.
   */
  public long receivedBytes() {
    return receivedBytes.get();
  }

  @GuardedBy("appendLock")
  private AdmittedAppend admit(AppendEntriesRequestProto append) {
    receivedBytes.addAndGet(append.getSerializedSize());
    long sequence = ++lastSequence;
    long next = log.nextIndex();
    for (LogEntryProto entry : append.getEntriesList()) {
      if (entry.getIndex() >= next) {
        break;
      }
      if (!log.contains(TermIndex.valueOf(entry))) {
        lastTruncationSequence = sequence;
        next = entry.getIndex();
        break;
      }
    }
    TermIndex last = TermIndex.valueOf(append.getEntries(append.getEntriesCount() - 1));
    lastIndex = last.getIndex();
    return new AdmittedAppend(sequence, append.getLeaderTerm(), last, last.getIndex() >= next);
  }

  private boolean isDurable(AdmittedAppend admitted) {
    if (admitted.extendsLog()) {
      settle(admitted.sequence());
    } else if (lastTruncationSequence > settledSequence
        || log.flushedIndex() < admitted.last().getIndex()) {
      return false;
    }
    return log.contains(admitted.last()) && log.isInTerm(admitted.term());
  }

  private void settle(long sequence) {
    synchronized (this) {
      settledSequence = Math.max(settledSequence, sequence);
    }
  }

  /** A server call that verifies each successful AppendEntries reply before sending it. */
  private final class VerifyingCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final Map<Long, AdmittedAppend> admitted = new ConcurrentHashMap<>();

    VerifyingCall(ServerCall<Q, R> call) {
      super(call);
    }

    void track(long callId, AdmittedAppend append) {
      admitted.put(callId, append);
    }

    @Override
    public void sendMessage(R message) {
      super.sendMessage(
          message instanceof AppendEntriesReplyProto reply ? verified(reply) : message);
    }

    // The cast is safe, because the modified reply has the same type as the original.
    @SuppressWarnings("unchecked")
    private R verified(AppendEntriesReplyProto reply) {
      AdmittedAppend append = admitted.remove(reply.getServerReply().getCallId());
      if (reply.getResult() != AppendResult.SUCCESS) {
        return (R) reply;
      }
      if (append != null && isDurable(append)) {
        return (R)
            (reply.getIsHearbeat()
                ? reply.toBuilder().setMatchIndex(append.last().getIndex()).build()
                : reply);
      }
      if (reply.getIsHearbeat()) {
        return (R) reply;
      }
      long flushed = log.flushedIndex();
      logger.info(
          "not acknowledging entry {}: it is not durable on this node, whose log is flushed up to"
              + " index {}",
          append == null ? reply.getMatchIndex() : append.last(),
          flushed);
      return (R)
          reply.toBuilder()
              .setResult(AppendResult.INCONSISTENCY)
              .setNextIndex(Math.min(flushed + 1, reply.getNextIndex()))
              .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
              .build();
    }

    @Override
    public void close(Status status, Metadata trailers) {
      admitted.clear();
      super.close(status, trailers);
    }
  }
}
