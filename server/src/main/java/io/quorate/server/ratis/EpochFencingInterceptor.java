package io.quorate.server.ratis;

import io.quorate.server.raft.GroupSpec;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Rejects Raft requests from any node other than the leader of the current epoch. Ratis compares
 * only terms, so it would follow a former primary that learned of a later term and then elected
 * itself in the next one. During a promotion this class can also block all appends, including this
 * node's own, which freezes the end of the log. Thread-safe.
 */
final class EpochFencingInterceptor implements ServerInterceptor {
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

  // The current epoch. This field and the following ones are modified
  // only under the write lock.
  private volatile GroupSpec epoch;
  private volatile boolean closed;
  private volatile boolean localAppendsBlocked;

  EpochFencingInterceptor(GroupSpec epoch) {
    this.epoch = epoch;
  }

  /**
   * Prevents this node from appending the entries that it proposes, until {@link #open} is called.
   */
  void blockLocalAppends() {
    lock.writeLock().lock();
    try {
      localAppendsBlocked = true;
    } finally {
      lock.writeLock().unlock();
    }
  }

  /**
   * Stops accepting log entries from any node. On return, all previously accepted entries are in
   * the log, though possibly not yet on disk.
   */
  void close() {
    change(epoch, true);
  }

  /** Starts accepting Raft requests from the leader of the given epoch. */
  void open(GroupSpec next) {
    change(next, false);
  }

  private void change(GroupSpec next, boolean isClosed) {
    lock.writeLock().lock();
    try {
      epoch = next;
      closed = isClosed;
      localAppendsBlocked = isClosed;
    } finally {
      lock.writeLock().unlock();
    }
  }

  boolean isClosed() {
    return closed;
  }

  /**
   * Returns whether this node is barred from appending new entries to its own log, as it is during
   * a promotion.
   */
  boolean blocksLocalAppends() {
    return localAppendsBlocked;
  }

  /**
   * Runs an action that appends an entry proposed by this node, unless local appends are blocked.
   * Returns whether the action ran.
   */
  boolean tryAppend(Runnable append) {
    lock.readLock().lock();
    try {
      if (!localAppendsBlocked) {
        append.run();
      }
      return !localAppendsBlocked;
    } finally {
      lock.readLock().unlock();
    }
  }

  private boolean admits(Object message) {
    return !closed
        && switch (message) {
          case AppendEntriesRequestProto append ->
              isFromCurrentEpoch(append.getServerRequest(), append.getLeaderTerm());
          case InstallSnapshotRequestProto snapshot ->
              isFromCurrentEpoch(snapshot.getServerRequest(), snapshot.getLeaderTerm());
          // Always accept a vote request with term 0, because it only tests the connection.
          case RequestVoteRequestProto vote ->
              vote.getCandidateTerm() == 0
                  || (isFromCurrentEpoch(vote.getServerRequest(), vote.getCandidateTerm())
                      && mayLead(vote));
          default -> true;
        };
  }

  private boolean isFromCurrentEpoch(RaftRpcRequestProto sender, long term) {
    GroupSpec current = epoch;
    return current.hasTerm(term)
        && (current.history() == null || current.isElected() || isFirstPrimary(sender));
  }

  /**
   * Returns whether the candidate may become the leader in the current epoch. Each epoch starts
   * from the log of the node that was promoted, and the candidate must have that log. So the
   * candidate must either be the promoted node or already have an entry from this epoch.
   */
  private boolean mayLead(RequestVoteRequestProto candidate) {
    GroupSpec current = epoch;
    return current.history() == null
        || isFirstPrimary(candidate.getServerRequest())
        || current.hasTerm(candidate.getCandidateLastEntry().getTerm());
  }

  private boolean isFirstPrimary(RaftRpcRequestProto sender) {
    return Objects.requireNonNull(epoch.history())
        .initialSet()
        .primary()
        .equals(sender.getRequestorId().toStringUtf8());
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    RejectableCall<Q, R> rejectable = new RejectableCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(rejectable, headers)) {
      @Override
      public void onMessage(Q message) {
        lock.readLock().lock();
        try {
          if (admits(message)) {
            super.onMessage(message);
            return;
          }
        } finally {
          lock.readLock().unlock();
        }
        if (rejectable.reject()) {
          super.onCancel();
        }
      }

      @Override
      public void onHalfClose() {
        if (!rejectable.finished) {
          super.onHalfClose();
        }
      }
    };
  }

  /**
   * A gRPC server call that can be rejected when the sender is not the leader of the current epoch.
   * After the rejection, all further responses on the call are dropped.
   */
  private static final class RejectableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private volatile boolean finished;

    RejectableCall(ServerCall<Q, R> call) {
      super(call);
    }

    synchronized boolean reject() {
      boolean first = !finished;
      if (first) {
        finished = true;
        super.close(
            Status.UNAVAILABLE.withDescription(
                "this member does not accept a leader from the sender's epoch"),
            new Metadata());
      }
      return first;
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!finished) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R message) {
      if (!finished) {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!finished) {
        finished = true;
        super.close(status, trailers);
      }
    }
  }
}
