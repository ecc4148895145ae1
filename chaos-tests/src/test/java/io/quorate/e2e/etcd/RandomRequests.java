package io.quorate.e2e.etcd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.etcd.proto.Compare;
import io.quorate.etcd.proto.DeleteRangeRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.RangeRequest.SortTarget;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.WatchCreateRequest;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates requests with every option, of which a few percent are invalid. The requests use few
 * keys, values and leases, so that they often affect each other.
 */
final class RandomRequests {
  /** The keys of most requests; see {@link KnownDifferences#MAX_SORTED_KEYS}. */
  private static final List<String> KEYS =
      List.of("a", "a\0", "a/", "a/1", "a/2", "a0", "aÿ", "b", "b/1", "\200", "ÿ", "ÿÿ");

  private static final List<String> VALUES = List.of("", "\0", "1", "10", "2", "v", "\200", "ÿ");
  private static final List<Long> LEASES = List.of(1L, 2L, 0xabcL, (1L << 53) + 1, Long.MAX_VALUE);
  private static final int MAX_OPERATIONS = 128;

  /**
   * The writes that a transaction may have. The reference has no reply to compare for some other
   * mixtures.
   */
  private enum Writes {
    NONE,
    PUTS,
    PLAIN_PUTS_AND_DELETES
  }

  private final SplittableRandom random;
  private final StorePair stores;

  RandomRequests(SplittableRandom random, StorePair stores) {
    assertTrue(KEYS.size() <= KnownDifferences.MAX_SORTED_KEYS);
    this.random = random;
    this.stores = stores;
  }

  RangeRequest range(boolean mayReadThePast) {
    var request = RangeRequest.newBuilder();
    if (oneIn(2))
      request.setSortOrderValue(random.nextInt(3)).setSortTargetValue(random.nextInt(5));
    var key = request.getSortTarget() == SortTarget.KEY ? key() : bytes(pick(KEYS));
    request.setKey(key).setSerializable(oneIn(4)).setKeysOnly(oneIn(5)).setCountOnly(oneIn(8));
    if (!oneIn(4)) request.setRangeEnd(end(key));
    if (oneIn(2)) request.setLimit(oneIn(20) ? 1L << 32 : random.nextInt(-1, 5));
    if (mayReadThePast && oneIn(3)) request.setRevision(revision());
    if (oneIn(10)) request.setMinModRevision(revision());
    if (oneIn(10)) request.setMaxModRevision(revision());
    if (oneIn(10)) request.setMinCreateRevision(revision());
    if (oneIn(10)) request.setMaxCreateRevision(revision());
    return request.build();
  }

  PutRequest put() {
    var request = PutRequest.newBuilder().setKey(key()).setPrevKv(oneIn(2));
    request.setIgnoreValue(oneIn(12)).setIgnoreLease(oneIn(12));
    if (!request.getIgnoreValue() || oneIn(8)) request.setValue(value());
    if (oneIn(request.getIgnoreLease() ? 8 : 3)) request.setLease(lease());
    return request.build();
  }

  DeleteRangeRequest delete() {
    var request = DeleteRangeRequest.newBuilder().setKey(key()).setPrevKv(oneIn(2));
    if (oneIn(4)) request.setRangeEnd(end(request.getKey()));
    return request.build();
  }

  TxnRequest transaction() {
    var request = transaction(pick(List.of(Writes.values())), 3).toBuilder();
    if (oneIn(40)) {
      // A nested transaction may use only the part of the limit that its parents have left.
      int size = MAX_OPERATIONS + random.nextInt(-3, 3);
      var read =
          RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(bytes("absent")));
      if (oneIn(2)) {
        request.clearCompare().addAllCompare(Collections.nCopies(size, compare()));
      } else {
        request.addAllSuccess(Collections.nCopies(size - request.getSuccessCount(), read.build()));
      }
    }
    return request.build();
  }

  private TxnRequest transaction(Writes writes, int depth) {
    var request = TxnRequest.newBuilder();
    for (int i = random.nextInt(3); i > 0; i--) request.addCompare(compare());
    for (int i = random.nextInt(5); i > 0; i--) request.addSuccess(operation(writes, depth));
    for (int i = random.nextInt(3); i > 0; i--) request.addFailure(operation(writes, depth));
    return request.build();
  }

  private RequestOp.Builder operation(Writes writes, int depth) {
    var operation = RequestOp.newBuilder();
    if (oneIn(400)) return operation;
    if (depth > 0 && oneIn(6)) return operation.setRequestTxn(transaction(writes, depth - 1));
    if (writes == Writes.NONE || oneIn(3))
      return operation.setRequestRange(range(writes == Writes.NONE));
    if (writes == Writes.PUTS) return operation.setRequestPut(put());
    return oneIn(2)
        ? operation.setRequestDeleteRange(delete())
        : operation.setRequestPut(put().toBuilder().clearIgnoreValue().clearIgnoreLease());
  }

  private Compare compare() {
    var compare = Compare.newBuilder().setKey(key());
    compare.setResultValue(random.nextInt(4)).setTargetValue(random.nextInt(5));
    if (oneIn(4)) compare.setRangeEnd(end(compare.getKey()));
    // The operand is sometimes missing, or belongs to another target.
    switch (oneIn(15) ? pick(List.of(Compare.CompareTarget.values())) : compare.getTarget()) {
      case VERSION -> compare.setVersion(random.nextInt(-1, 4));
      case CREATE -> compare.setCreateRevision(oneIn(3) ? 0 : revision());
      case MOD -> compare.setModRevision(oneIn(3) ? 0 : revision());
      case VALUE -> compare.setValue(bytes(pick(VALUES)));
      case LEASE -> compare.setLease(oneIn(3) ? 0 : lease());
      case UNRECOGNIZED -> {}
    }
    return compare.build();
  }

  WatchCreateRequest watch() {
    var request = WatchCreateRequest.newBuilder().setKey(key());
    request.setPrevKv(oneIn(2)).setProgressNotify(oneIn(4)).setFragment(oneIn(4));
    if (!oneIn(4)) request.setRangeEnd(end(request.getKey()));
    if (oneIn(2)) request.setStartRevision(Math.clamp(revision(), 0, stores.revision() + 10));
    if (oneIn(4)) request.setWatchId(random.nextInt(1, 8));
    while (oneIn(4)) request.addFiltersValue(random.nextInt(2));
    return request.build();
  }

  /** Returns a recent revision, or one near a boundary of the available history. */
  long revision() {
    return switch (random.nextInt(10)) {
      case 0 -> pick(List.of(-1L, 0L, 1L, 2L, Long.MAX_VALUE));
      case 1 -> stores.compactRevision() + random.nextInt(-1, 2);
      case 2, 3 -> stores.revision() + random.nextInt(-1, 4);
      case 4 -> random.nextLong(stores.compactRevision(), stores.revision() + 1);
      default -> Math.max(1, stores.revision() - random.nextInt(20));
    };
  }

  /** Returns a lease that is often granted, or rarely one that never is. */
  long lease() {
    return oneIn(20) ? pick(List.of(0L, -1L, 99L)) : grantableLease();
  }

  long grantableLease() {
    return pick(LEASES);
  }

  /** Returns the name of a lock or an election. It sorts before {@link #KEYS}. */
  String name() {
    return pick(List.of("L", "M/ÿ"));
  }

  ByteString value() {
    return bytes(pick(VALUES).repeat(oneIn(200) ? 5_000 : 1));
  }

  private ByteString key() {
    if (oneIn(150)) return ByteString.EMPTY;
    if (oneIn(20)) return bytes("\0");
    return bytes(oneIn(6) ? "N" + random.nextInt(30) : pick(KEYS));
  }

  /** Returns the end of an unbounded range, of a prefix, or of a range that may be empty. */
  private ByteString end(ByteString key) {
    if (key.isEmpty() || oneIn(3)) return bytes("\0");
    if (!oneIn(3)) return bytes(pick(KEYS));
    var end = key.toByteArray();
    end[end.length - 1]++;
    return ByteString.copyFrom(end);
  }

  boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  /** Converts each character to one byte. */
  static ByteString bytes(String text) {
    return ByteString.copyFrom(text, ISO_8859_1);
  }
}
