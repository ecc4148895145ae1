package io.quorate.server.request.lock;

import com.google.protobuf.ByteString;
import io.quorate.lease.LockKeyFormat;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.Transaction;
import io.quorate.server.api.RequestException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one lock, and the transactions that change them. Each transaction can be repeated
 * after an unknown outcome. A lease never has both the holder key and a waiter key. A key without a
 * lease is ignored, because nothing would ever delete it.
 *
 * <p>The state machine checks the owner of a lease that a transaction attaches a key to, or finds
 * on a key that it compares. Each transaction does one or the other before it acts for a lease.
 *
 * <p>Except for {@link #release}, both branches of every transaction end by reading the holder key
 * and then the lease's waiter key.
 *
 * @param prefix the common prefix of the keys, {@code NAME/.}
 */
record LockKeys(ByteString prefix, ByteString holder, ByteString waiters) {
  static final int SCAN_LIMIT = 16;
  private static final int MAX_NAME_BYTES = 1024;

  /** Returns the keys of the lock, or throws {@code INVALID_ARGUMENT} if the name is invalid. */
  static LockKeys of(String name) {
    int size = ByteString.copyFromUtf8(name).size();
    if (size == 0 || size > MAX_NAME_BYTES) {
      throw RequestException.invalid(
          "lock name must have 1 to %d bytes; found %d".formatted(MAX_NAME_BYTES, size));
    }
    // The keys of such a lock would be mistaken for waiters of another lock.
    if ((name + "/").contains(LockKeyFormat.WAITERS)) {
      throw RequestException.invalid(
          "lock name \"" + name + "\" contains the reserved path segment \".waiters\"");
    }
    return new LockKeys(
        ByteString.copyFromUtf8(name + "/."),
        ByteString.copyFromUtf8(name + LockKeyFormat.HOLDER),
        ByteString.copyFromUtf8(name + LockKeyFormat.WAITERS));
  }

  ByteString waiter(long lease) {
    return waiters.concat(ByteString.copyFromUtf8(Long.toUnsignedString(lease)));
  }

  /** Returns a scan of the first few waiter keys from {@code start} onward. */
  ScanRequest waitersFrom(ByteString start) {
    // The character '0' follows the '/' that ends the prefix.
    ByteString end = waiters.substring(0, waiters.size() - 1).concat(ByteString.copyFromUtf8("0"));
    return ScanRequest.newBuilder()
        .setStart(start)
        .setEnd(end)
        .setLimit(SCAN_LIMIT)
        .setKeysOnly(true)
        .build();
  }

  /** Takes a free lock without joining its queue. */
  Transaction take(long lease, ByteString value) {
    return thenRead(
        lease,
        Transaction.newBuilder()
            .addCompares(unused(holder))
            .addCompares(notQueued(lease))
            .addAllThen(create(holder, value, lease)));
  }

  /** Joins the queue, unless the lease is already waiting or holds the lock. */
  Transaction enqueue(long lease, ByteString value) {
    return thenRead(
        lease,
        Transaction.newBuilder()
            .addCompares(heldBy(lease).setRelation(Relation.NOT_EQUAL))
            .addCompares(notQueued(lease))
            .addAllThen(create(waiter(lease), value, lease)));
  }

  /**
   * Turns the first waiter into the holder, if the lock is free.
   *
   * @param predecessor a waiter key that may still be ahead in the queue, and must be gone
   */
  Transaction claim(
      long lease, KeyValue place, ByteString value, @Nullable ByteString predecessor) {
    var claim =
        createHolderIfExists(place, value, lease)
            .addCompares(unused(holder))
            .addThen(delete(place.getKey()));
    if (predecessor != null) {
      claim.addCompares(unused(predecessor));
    }
    return thenRead(lease, claim);
  }

  /** Gives the holder a new fencing token, if its key still exists. */
  Transaction reissue(KeyValue held) {
    return thenRead(
        held.getLeaseId(), createHolderIfExists(held, held.getValue(), held.getLeaseId()));
  }

  /** If the transaction also deletes the record, the leader accepts it while the disks are full. */
  private Transaction.Builder createHolderIfExists(KeyValue record, ByteString value, long lease) {
    return Transaction.newBuilder()
        .addCompares(
            Compare.newBuilder()
                .setKey(record.getKey())
                .setCreateRevision(record.getCreateRevision()))
        .addAllThen(create(holder, value, lease));
  }

  /**
   * Succeeds if the lease holds the lock. It changes nothing, but its write concern also covers the
   * earlier write that created the holder key. The delete makes it require the write permission.
   */
  Transaction confirm(long lease) {
    return thenRead(
        lease, Transaction.newBuilder().addCompares(heldBy(lease)).addThen(delete(waiter(lease))));
  }

  /** Deletes the holder key if it belongs to the lease, and the lease's waiter key otherwise. */
  Transaction release(long lease) {
    return Transaction.newBuilder()
        .addCompares(heldBy(lease))
        .addCompares(notQueued(lease))
        .addThen(delete(holder))
        .addOtherwise(delete(waiter(lease)))
        .build();
  }

  private Transaction thenRead(long lease, Transaction.Builder transaction) {
    List<Operation> reads = List.of(get(holder), get(waiter(lease)));
    return transaction.addAllThen(reads).addAllOtherwise(reads).build();
  }

  private Compare.Builder heldBy(long lease) {
    return Compare.newBuilder().setKey(holder).setLeaseId(lease);
  }

  private Compare.Builder notQueued(long lease) {
    return Compare.newBuilder()
        .setKey(waiter(lease))
        .setLeaseId(lease)
        .setRelation(Relation.NOT_EQUAL);
  }

  /** Holds if the key is absent or has no lease. */
  private static Compare unused(ByteString key) {
    return Compare.newBuilder().setKey(key).setLeaseId(0).build();
  }

  /** Deletes the key first, so that it does not inherit the create revision of an unused one. */
  private static List<Operation> create(ByteString key, ByteString value, long lease) {
    var put = Put.newBuilder().setKey(key).setValue(value).setLeaseId(lease);
    return List.of(delete(key), Operation.newBuilder().setPut(put).build());
  }

  private static Operation delete(ByteString key) {
    return Operation.newBuilder().setDelete(Delete.newBuilder().setKey(key)).build();
  }

  private static Operation get(ByteString key) {
    return Operation.newBuilder().setGet(Get.newBuilder().setKey(key)).build();
  }
}
