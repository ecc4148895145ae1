package io.quorate.client.internal;

import io.quorate.client.ConsistencyToken;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Reply;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The highest position that any reply has shown this client: what SESSION reads must reach. For all
 * threads.
 */
final class SessionToken {
  private final AtomicReference<@Nullable ConsistencyToken> highest = new AtomicReference<>();

  /**
   * Of the last write of keys or documents that was acknowledged in each epoch, while it may be
   * lost.
   */
  private final ConcurrentSkipListMap<Long, ConsistencyToken> written =
      new ConcurrentSkipListMap<>();

  /**
   * Of the last put in each term that was acknowledged before its commit. Kept apart from the rest,
   * which no change of leader loses.
   */
  private final ConcurrentSkipListMap<Long, ConsistencyToken> tentative =
      new ConcurrentSkipListMap<>();

  /** The last term of which tentative puts were told as lost. */
  private volatile long cutTerm = -1;

  @Nullable ConsistencyToken get() {
    var committed = highest.get();
    var last = tentative.lastEntry();
    return last == null
        ? committed
        : committed == null ? last.getValue() : committed.max(last.getValue());
  }

  /** Of the tentative put of the oldest term; null = there is none. */
  @Nullable ConsistencyToken firstTentative() {
    var first = tentative.firstEntry();
    return first == null ? null : first.getValue();
  }

  boolean isTentative(ConsistencyToken write) {
    return write.equals(tentative.get(write.term()));
  }

  /** Of a write that was acknowledged before this epoch, and may not be in it; null = none is. */
  @Nullable ConsistencyToken doubted(long epoch) {
    var first = written.firstEntry();
    return first == null || first.getKey() >= epoch ? null : first.getValue();
  }

  /** That write is still there. */
  void settle(ConsistencyToken write) {
    if (tentative.remove(write.term(), write)) {
      saw(write);
      written.merge(write.epoch(), write, ConsistencyToken::max);
    } else {
      written.remove(write.epoch(), write);
    }
  }

  /** Of any kind: a refusal tells of the state that it met, too. */
  void saw(Reply reply) {
    if (reply.hasRead()) {
      var read = reply.getRead();
      var evidence = read.hasEvidence() ? read.getEvidence() : read.getScan().getEvidence();
      saw(Decode.token(evidence.getToken()));
    } else if (reply.getWrite().getTentative()) {
      var token = Decode.token(reply.getWrite().getToken());
      tentative.merge(token.term(), token, ConsistencyToken::max);
    } else {
      var write = reply.hasWrite() ? reply.getWrite() : reply.getError().getWrite();
      var token = Decode.token(write.getToken());
      saw(token);
      if (token.index() != 0 && hasChangedData(write.getResult())) {
        written.merge(token.epoch(), token, ConsistencyToken::max);
      }
    }
  }

  private static boolean hasChangedData(OperationResult result) {
    return switch (result.getKindCase()) {
      case PUT -> true;
      case DELETE -> result.getDelete().getDeleted();
      case DELETE_RANGE -> result.getDeleteRange().getDeleted() > 0;
      case COLLECTION, PUT_DOCUMENTS -> true;
      case DELETE_DOCUMENTS -> result.getDeleteDocuments().getDeleted() > 0;
      case TRANSACTION ->
          result.getTransaction().getResultsList().stream().anyMatch(SessionToken::hasChangedData);
      default -> false;
    };
  }

  void saw(ConsistencyToken token) {
    if (token.index() != 0) {
      highest.accumulateAndGet(
          token, (old, seen) -> old == null || seen == null ? seen : old.max(seen));
    }
  }

  /**
   * The history that it was on is gone, and the caller has been told: later reads start afresh.
   *
   * @param epoch of the cluster; what was seen in earlier ones is told only once
   */
  void forget(ConsistencyToken lost, long epoch) {
    if (tentative.remove(lost.term()) != null) {
      cutTerm = lost.term();
    }
    tentative.values().removeIf(write -> write.epoch() < epoch);
    var cut = lost.term() == cutTerm; // what was committed before it is still there
    highest.updateAndGet(
        now ->
            now == null || now.epoch() < epoch || (!cut && now.max(lost).equals(lost))
                ? null
                : now);
    written.headMap(epoch).clear();
  }
}
