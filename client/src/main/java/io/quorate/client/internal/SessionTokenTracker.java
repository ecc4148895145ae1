package io.quorate.client.internal;

import io.quorate.client.ConsistencyToken;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.Reply;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the highest log position that this client has seen in any response. Reads with SESSION
 * consistency must reflect at least this position. Thread-safe.
 */
final class SessionTokenTracker {
  private static final Logger log = LoggerFactory.getLogger(SessionTokenTracker.class);

  private final AtomicReference<@Nullable ConsistencyToken> highest = new AtomicReference<>();

  /**
   * The log position of this client's last acknowledged key or document write, by epoch (the tenure
   * of a primary). An entry is kept until the client has checked whether the write survived a
   * failover.
   */
  private final ConcurrentSkipListMap<Long, ConsistencyToken> written =
      new ConcurrentSkipListMap<>();

  /** Like {@link #written}, but for the latest state that this client has read. */
  private final ConcurrentSkipListMap<Long, ConsistencyToken> observed =
      new ConcurrentSkipListMap<>();

  /**
   * The log position of the last put that the leader acknowledged before committing it, by Raft
   * term. These puts are tracked separately because, unlike other writes, they can be lost in an
   * ordinary leader change.
   */
  private final ConcurrentSkipListMap<Long, ConsistencyToken> tentative =
      new ConcurrentSkipListMap<>();

  /**
   * The most recent Raft term in which an acknowledged but uncommitted put was lost and the
   * application was notified, or -1 if there is none.
   */
  private volatile long truncatedTerm = -1;

  @Nullable ConsistencyToken get() {
    var committed = highest.get();
    var last = tentative.lastEntry();
    return last == null
        ? committed
        : committed == null ? last.getValue() : committed.max(last.getValue());
  }

  /**
   * Returns the log position of the oldest tracked put that the leader acknowledged before
   * committing it, or null if there is none.
   */
  @Nullable ConsistencyToken firstTentative() {
    var first = tentative.firstEntry();
    return first == null ? null : first.getValue();
  }

  boolean isTentative(ConsistencyToken write) {
    return write.equals(tentative.get(write.term()));
  }

  /**
   * Returns the log position of a write that was acknowledged in an epoch before the given one, and
   * so may have been lost in the failover. Returns null if there is no such write left to verify.
   */
  @Nullable ConsistencyToken unverifiedWrite(long epoch) {
    var first = written.firstEntry();
    return first == null || first.getKey() >= epoch ? null : first.getValue();
  }

  /** Like {@link #unverifiedWrite}, but for state that the client has read. */
  @Nullable ConsistencyToken unverifiedRead(long epoch) {
    var first = observed.firstEntry();
    return first == null || first.getKey() >= epoch ? null : first.getValue();
  }

  /** Returns whether the position is that of a tracked write, as opposed to a read. */
  boolean isWrite(ConsistencyToken position) {
    return isTentative(position) || position.equals(written.get(position.epoch()));
  }

  /** Returns the position of the state that a read saw. */
  static ConsistencyToken position(ReadReply read) {
    return ProtoDecoder.token(read.getHeader().getToken());
  }

  private void observeRead(ConsistencyToken token) {
    if (token.index() != 0) {
      observed.merge(token.epoch(), token, ConsistencyToken::max);
    }
  }

  /** Records that the client has confirmed that the write survived a failover. */
  void markVerified(ConsistencyToken write) {
    if (tentative.remove(write.term(), write)) {
      observe(write);
      written.merge(write.epoch(), write, ConsistencyToken::max);
    } else {
      written.remove(write.epoch(), write);
      observed.remove(write.epoch(), write);
    }
  }

  /**
   * Records the log position in a server reply, so that later session reads see at least that
   * state. Replies to rejected writes count too, because a failed precondition also reveals data to
   * the client.
   */
  void observe(Reply reply) {
    if (reply.hasRead()) {
      var read = reply.getRead();
      var token = position(read);
      observe(token);
      // Pings and the client's own checks read no keys, and so reveal no data.
      if (!read.hasMultiGet() || read.getMultiGet().getResultsCount() > 0) {
        observeRead(token);
      }
    } else if (reply.getWrite().getTentative()) {
      var token = ProtoDecoder.token(reply.getWrite().getToken());
      tentative.merge(token.term(), token, ConsistencyToken::max);
    } else {
      var write = reply.hasWrite() ? reply.getWrite() : reply.getError().getWrite();
      var token = ProtoDecoder.token(write.getToken());
      observe(token);
      if (token.index() != 0 && hasChangedData(write.getResult())) {
        written.merge(token.epoch(), token, ConsistencyToken::max);
      } else if (write.getResult().hasTransaction()
          || write.getResult().getRejected().getCurrentVersion() != 0) {
        observeRead(token);
      }
    }
  }

  /** Lease operations are not tracked, even if they delete keys; see {@link LostWriteCheck}. */
  private static boolean hasChangedData(OperationResult result) {
    return result.getRevision() != 0 && !result.hasLease();
  }

  void observe(ConsistencyToken token) {
    if (token.index() != 0) {
      highest.accumulateAndGet(
          token, (old, seen) -> old == null || seen == null ? seen : old.max(seen));
    }
  }

  /**
   * Discards a rolled-back position after its loss has been reported to the application, so that
   * later reads no longer require it.
   *
   * @param epoch the cluster's current epoch; positions from earlier epochs are discarded too, so
   *     that a loss is reported only once
   */
  void forget(ConsistencyToken lost, long epoch) {
    // The application may no longer be waiting for the future that receives the error.
    log.warn(
        "a failover or a restore has rolled back data that this client wrote or read (epoch {},"
            + " term {}, index {})",
        lost.epoch(),
        lost.term(),
        lost.index());
    if (tentative.remove(lost.term()) != null) {
      truncatedTerm = lost.term();
    }
    tentative.values().removeIf(write -> write.epoch() < epoch);
    // If the lost write was an uncommitted put, the earlier committed writes still exist. Keep
    // their log position so that session reads continue to see them.
    var truncated = lost.term() == truncatedTerm;
    highest.updateAndGet(current ->
        current == null || current.epoch() < epoch || (!truncated && current.max(lost).equals(lost))
            ? null
            : current);
    written.headMap(epoch).clear();
    observed.headMap(epoch).clear();
  }
}
