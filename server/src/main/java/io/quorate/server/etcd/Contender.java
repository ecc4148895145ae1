package io.quorate.server.etcd;

import com.google.protobuf.ByteString;
import com.google.rpc.Code;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.rpc.RpcException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One request for a lock or for leadership, which runs on its {@link Waiter}'s thread. As in etcd's
 * clients, each contender has the key {@code NAME/LEASE}, and the oldest key under {@code NAME/}
 * wins. A repeated request keeps the place of the earlier one.
 */
final class Contender {
  /**
   * The winner's record.
   *
   * @param joinedRevision the revision at which the request created or found its key
   * @param wonRevision a revision at which the key was the oldest
   */
  record Ownership(KeyValue record, long joinedRevision, long wonRevision) {}

  private final EtcdCall call;
  private final Waiter waiter;
  private final ByteString name;
  private final long lease;
  private final ByteString key;

  /** The revision at which this request last wrote the key, or 0 if it knows of none. */
  private long written;

  /** Whether a reply was lost, so that this request may have created the key that it found. */
  private volatile boolean replyLost;

  Contender(EtcdCall call, Waiter waiter, ByteString name, long lease) {
    this.call = call;
    this.waiter = waiter;
    this.name = name;
    this.lease = lease;
    this.key = prefix(name).concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
  }

  static ByteString prefix(ByteString name) {
    return name.concat(ByteString.copyFromUtf8("/"));
  }

  /** Returns a read of the oldest key of a lock or an election. */
  static GetRange.Builder oldest(ByteString name) {
    // The character '0' follows the '/' that ends the prefix.
    return GetRange.newBuilder()
        .setStart(prefix(name))
        .setEnd(name.concat(ByteString.copyFromUtf8("0")))
        .setOrder(GetRange.Order.CREATE_REVISION)
        .setLimit(1);
  }

  /**
   * Returns a transaction that runs a step if the key has a create revision, which is 0 if absent.
   */
  static Operation.Builder ifCreatedAt(ByteString key, long revision, Operation step) {
    var compare =
        Compare.newBuilder()
            .setKey(key)
            .setCreateRevision(revision < 0 ? Long.MAX_VALUE : revision);
    return Operation.newBuilder()
        .setTransaction(Transaction.newBuilder().addCompares(compare).addThen(step));
  }

  static Operation put(ByteString key, ByteString value, long lease) {
    return Operation.newBuilder()
        .setPut(Put.newBuilder().setKey(key).setValue(value).setLeaseId(lease))
        .build();
  }

  static Operation delete(ByteString key) {
    return Operation.newBuilder().setDelete(Delete.newBuilder().setKey(key)).build();
  }

  /** Joins the queue and waits. A null value keeps that of an existing key. */
  Ownership acquire(@Nullable ByteString value) {
    Operation get = Operation.newBuilder().setGet(Get.newBuilder().setKey(key)).build();
    var join = ifCreatedAt(key, 0, put(key, value == null ? ByteString.EMPTY : value, lease));
    join.getTransactionBuilder().addThen(get).addOtherwise(get);
    long before = call.member().header().getRevision();
    OperationResult joined = write(join);
    written = joined.getRevision();
    KeyValue found = joined.getTransaction().getResultsList().getLast().getGet().getKv();
    KeyValue own =
        found.toBuilder()
            .setLeaseId(lease)
            .setValue(value == null ? found.getValue() : value)
            .build();
    try {
      if (!own.equals(found)) {
        written = rewrite(own);
      }
      long won = awaitTurn(own);
      if (won == 0 && written == 0) {
        // An earlier request removed its key before this one could take it over.
        return acquire(value);
      }
      // The keys of a lease outlast it briefly. This also checks who owns the lease.
      if (won == 0 || waiter.read(EtcdLeases.get(lease, false)).getLease().getRemainingMs() == 0) {
        throw new RpcException(Code.UNKNOWN, "mutex: session is expired");
      }
      waiter.checkActive();
      return new Ownership(own, joined.getObservedRevision(), won);
    } catch (RuntimeException e) {
      if (written == 0 && replyLost && own.getCreateRevision() > before) {
        written = own.getCreateRevision();
      }
      leave(own.getCreateRevision());
      throw e;
    }
  }

  /** Returns a revision at which the key is the oldest, or 0 if the key is gone. */
  private long awaitTurn(KeyValue own) {
    var predecessor =
        oldest(name)
            .setDescending(true)
            .setKeysOnly(true)
            .setMaxCreateRevision(own.getCreateRevision() - 1);
    var ifQueued =
        ifCreatedAt(
            key, own.getCreateRevision(), Operation.newBuilder().setGetRange(predecessor).build());
    ReadRequest read = ReadRequest.newBuilder().setTransaction(ifQueued.getTransaction()).build();
    while (true) {
      ReadReply reply = waiter.read(read);
      if (!reply.getTransaction().getSucceeded()) {
        return 0;
      }
      List<KeyValue> ahead = reply.getTransaction().getResults(0).getGetRange().getKvsList();
      if (ahead.isEmpty()) {
        return reply.getHeader().getRevision();
      }
      waiter.admit();
      if (written == 0) {
        // Take the key over, so that the cancellation of the earlier request does not remove it.
        written = rewrite(own);
      }
      waiter.watch(
          reply.getHeader().getRevision(),
          List.of(watchOf(ahead.getFirst().getKey()), watchOf(key)),
          event -> event.getType() != WatchEvent.Type.PUT);
    }
  }

  private static WatchRequest.Builder watchOf(ByteString key) {
    return WatchRequest.newBuilder().setKey(key).setKeysOnly(true);
  }

  private long rewrite(KeyValue own) {
    return write(ifCreatedAt(key, own.getCreateRevision(), put(key, own.getValue(), lease)))
        .getRevision();
  }

  /**
   * Removes the key, unless another request has taken it over or the key is the oldest. A repeated
   * request may already have reported the oldest key as the winner. The lease removes what remains.
   */
  private void leave(long createRevision) {
    if (written != 0) {
      var isOldest =
          Compare.newBuilder()
              .setKey(prefix(name))
              .setEnd(oldest(name).getEnd())
              .setRelation(Relation.GREATER)
              .setCreateRevision(createRevision - 1);
      var unlessOldest = Transaction.newBuilder().addCompares(isOldest).addOtherwise(delete(key));
      var leave =
          Transaction.newBuilder()
              .addCompares(Compare.newBuilder().setKey(key).setRevision(written))
              .addThen(Operation.newBuilder().setTransaction(unlessOldest));
      waiter.cleanUp(Operation.newBuilder().setTransaction(leave).build());
    }
  }

  /** Waits for the result even if the call ends, because the key may have to be removed. */
  private OperationResult write(Operation.Builder operation) {
    // An abandoned request must not take over the key of its retry.
    waiter.checkActive();
    return call.detached().commit(operation.build(), () -> replyLost = true).join();
  }
}
