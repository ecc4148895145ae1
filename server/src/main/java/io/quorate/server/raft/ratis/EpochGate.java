package io.quorate.server.raft.ratis;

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
 * Lets only the leader of this node's epoch reach its log, and while it is closed nobody, not even
 * this node: then it can be said where the log ends. Ratis goes by terms alone. It would follow a
 * former primary that has heard of a later term and elected itself in the one after. Any thread.
 */
final class EpochGate implements ServerInterceptor {
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

  // Both: changed under the write lock.
  private volatile GroupSpec epoch;
  private volatile boolean closed;
  private volatile boolean silent;

  EpochGate(GroupSpec epoch) {
    this.epoch = epoch;
  }

  /** From now on this node appends nothing of its own. */
  void withhold() {
    lock.writeLock().lock();
    try {
      silent = true;
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** What was let in before is in the log on return, if not yet on the disk. */
  void close() {
    change(epoch, true);
  }

  /** For the leader of that epoch. */
  void open(GroupSpec next) {
    change(next, false);
  }

  private void change(GroupSpec next, boolean isClosed) {
    lock.writeLock().lock();
    try {
      epoch = next;
      closed = isClosed;
      silent = isClosed;
    } finally {
      lock.writeLock().unlock();
    }
  }

  boolean isClosed() {
    return closed;
  }

  /** Whether this node appends nothing of its own. */
  boolean isSilent() {
    return silent;
  }

  /** Runs what appends an entry of this node's own; returns whether it has. */
  boolean pass(Runnable append) {
    lock.readLock().lock();
    try {
      if (!silent) {
        append.run();
      }
      return !silent;
    } finally {
      lock.readLock().unlock();
    }
  }

  private boolean admits(Object message) {
    return !closed
        && switch (message) {
          case AppendEntriesRequestProto append ->
              isFrom(append.getServerRequest(), append.getLeaderTerm());
          case InstallSnapshotRequestProto snapshot ->
              isFrom(snapshot.getServerRequest(), snapshot.getLeaderTerm());
          case RequestVoteRequestProto vote ->
              vote.getCandidateTerm() == 0 // a greeting
                  || (isFrom(vote.getServerRequest(), vote.getCandidateTerm()) && mayLead(vote));
          default -> true;
        };
  }

  private boolean isFrom(RaftRpcRequestProto sender, long term) {
    GroupSpec now = epoch;
    return now.hasTerm(term) && (now.lineage() == null || now.isElected() || isFounder(sender));
  }

  /**
   * The first leader of an epoch is its founder, on whose log it begins. Whoever has an entry of
   * the epoch has that log.
   */
  private boolean mayLead(RequestVoteRequestProto candidate) {
    GroupSpec now = epoch;
    return now.lineage() == null
        || isFounder(candidate.getServerRequest())
        || now.hasTerm(candidate.getCandidateLastEntry().getTerm());
  }

  private boolean isFounder(RaftRpcRequestProto sender) {
    return Objects.requireNonNull(epoch.lineage())
        .founding()
        .primary()
        .equals(sender.getRequestorId().toStringUtf8());
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Answers<Q, R> answers = new Answers<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(answers, headers)) {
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
        if (answers.end()) {
          super.onCancel();
        }
      }

      @Override
      public void onHalfClose() {
        if (!answers.ended) {
          super.onHalfClose();
        }
      }
    };
  }

  /** Says nothing more once the call was refused. */
  private static final class Answers<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private volatile boolean ended;

    Answers(ServerCall<Q, R> call) {
      super(call);
    }

    synchronized boolean end() {
      boolean first = !ended;
      if (first) {
        ended = true;
        super.close(
            Status.UNAVAILABLE.withDescription("this member follows no leader of that epoch"),
            new Metadata());
      }
      return first;
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!ended) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R message) {
      if (!ended) {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!ended) {
        ended = true;
        super.close(status, trailers);
      }
    }
  }
}
