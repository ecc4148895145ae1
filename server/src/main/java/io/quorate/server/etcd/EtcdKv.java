package io.quorate.server.etcd;

import static io.quorate.server.etcd.KvValidator.require;

import io.quorate.etcd.proto.CompactionRequest;
import io.quorate.etcd.proto.CompactionResponse;
import io.quorate.etcd.proto.DeleteRangeRequest;
import io.quorate.etcd.proto.DeleteRangeResponse;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.PutResponse;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.RangeResponse;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.TxnResponse;
import io.quorate.proto.v1.Compact;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Empty;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Transaction;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.NodeConfig;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Serves etcd's KV service. A request makes at most one native write, so it is atomic. */
final class EtcdKv {
  private static final ReadOptions SERIALIZABLE =
      ReadOptions.newBuilder().setConsistency(Consistency.EVENTUAL).build();

  private final KvValidator validator;

  EtcdKv(NodeConfig config) {
    validator =
        new KvValidator(
            config.get(EtcdSettings.MAX_TXN_OPS), config.get(EtcdSettings.MAX_REQUEST_BYTES));
  }

  void register(EtcdRouter router) {
    router.unary("Range", RangeRequest.getDefaultInstance(), EtcdKv::range);
    router.unary("Put", PutRequest.getDefaultInstance(), this::put);
    router.unary("DeleteRange", DeleteRangeRequest.getDefaultInstance(), this::delete);
    router.unary("Txn", TxnRequest.getDefaultInstance(), this::transaction);
    router.unary("Compact", CompactionRequest.getDefaultInstance(), EtcdKv::compact);
  }

  private static CompletableFuture<RangeResponse> range(RangeRequest request, EtcdCall call) {
    KvValidator.checkKey(request.getKey());
    if (request.getRevision() <= 0) {
      return rangeAt(0, request, call);
    }
    return history(request.getSerializable(), call)
        .thenCompose(history -> {
          require(request.getRevision() >= floor(history), EtcdError.COMPACTED);
          return rangeAt(request.getRevision(), request, call);
        });
  }

  private static CompletableFuture<RangeResponse> rangeAt(
      long revision, RangeRequest request, EtcdCall call) {
    Operation get = KvRequests.range(request, revision);
    var read = newRead(request.getSerializable());
    var _ = get.hasGet() ? read.setGet(get.getGet()) : read.setGetRange(get.getGetRange());
    boolean small = get.hasGet() || KvRequests.sortsAfterLimit(request);
    return (small ? call.read(read.build()) : call.readLarge(read.build()))
        .exceptionallyCompose(EtcdKv::adviseOnSize)
        .thenApply(reply ->
            KvResponses.range(request, reply.getGet(), reply.getGetRange())
                .setHeader(call.header(reply))
                .build());
  }

  private CompletableFuture<PutResponse> put(PutRequest request, EtcdCall call) {
    KvValidator.check(request);
    validator.checkWriteSize(request);
    CompletableFuture<OperationResult> write = call.write(KvRequests.put(request));
    if (request.getIgnoreValue() && request.getLease() != 0) {
      write = write.exceptionallyCompose(failure -> preferLeaseError(failure, request, call));
    }
    return write.thenApply(
        result -> KvResponses.put(result).setHeader(call.header(result)).build());
  }

  /** Outside a transaction, etcd reports a missing lease before a missing key. */
  private static CompletableFuture<OperationResult> preferLeaseError(
      Throwable failure, PutRequest request, EtcdCall call) {
    if (!EtcdError.hasCode(failure, ErrorCode.PRECONDITION_FAILED)) {
      return CompletableFuture.failedFuture(failure);
    }
    return call.read(EtcdLeases.get(request.getLease(), false))
        .thenCompose(reply -> {
          require(reply.getLease().getFound(), EtcdError.LEASE_NOT_FOUND);
          return CompletableFuture.failedFuture(failure);
        });
  }

  private CompletableFuture<DeleteRangeResponse> delete(DeleteRangeRequest request, EtcdCall call) {
    KvValidator.checkKey(request.getKey());
    validator.checkWriteSize(request);
    return call.write(KvRequests.delete(request))
        .exceptionallyCompose(EtcdKv::adviseOnSize)
        .thenApply(result -> KvResponses.delete(result).setHeader(call.header(result)).build());
  }

  private static <T> CompletableFuture<T> adviseOnSize(Throwable failure) {
    if (ExceptionCauses.of(failure) instanceof RequestException e
        && e.error().getOutcome() == Outcome.NOT_APPLIED
        && e.error().getCode()
            == (e.error().hasWrite() ? ErrorCode.TOO_LARGE : ErrorCode.RESULT_TOO_LARGE)) {
      throw RequestException.tooLarge(
          e.error().getMessage()
              + "; `quorate kv scan` and `quorate kv delete --end END` handle any number of keys");
    }
    return CompletableFuture.failedFuture(failure);
  }

  private CompletableFuture<TxnResponse> transaction(TxnRequest txn, EtcdCall call) {
    validator.check(txn);
    boolean readsPast = revisions(txn).anyMatch(revision -> revision != 0);
    if (leaves(txn).allMatch(RequestOp::hasRequestRange)) {
      return readsPast
          ? history(isSerializable(txn), call)
              .thenCompose(
                  history -> readPast(txn, floor(history), history.getHeader().getRevision(), call))
          : read(txn, _ -> 0, call).thenApply(reply -> response(txn, reply, _ -> {}, call));
    }
    validator.checkWriteSize(txn);
    if (readsPast) {
      throw EtcdError.unsupported(
          "a transaction that writes cannot read at a revision; send that range separately, or use"
              + " `quorate kv get`");
    }
    return call.write(KvRequests.transaction(txn, _ -> 0))
        .exceptionallyCompose(EtcdKv::adviseOnSize)
        .thenApply(result ->
            new KvResponses(result.getObservedRevision(), result.getRevision() != 0, _ -> {})
                .transaction(txn, result.getTransaction())
                .setHeader(call.header(result))
                .build());
  }

  /**
   * Serves a read-only transaction that names revisions. An unavailable revision is an error only
   * if its step is selected, so that step reads the current state, and fails afterward.
   */
  private static CompletableFuture<TxnResponse> readPast(
      TxnRequest txn, long floor, long newest, EtcdCall call) {
    LongConsumer check =
        revision -> {
          require(revision <= newest, EtcdError.FUTURE_REVISION);
          require(revision == 0 || revision >= floor, EtcdError.COMPACTED);
        };
    return read(
            txn,
            revision -> revision < Math.max(0, floor) || revision > newest ? 0 : revision,
            call)
        .thenCompose(reply -> {
          long now = reply.getHeader().getRevision();
          return revisions(txn).anyMatch(revision -> revision > newest && revision <= now)
              ? readPast(txn, floor, now, call)
              : CompletableFuture.completedFuture(response(txn, reply, check, call));
        });
  }

  private static CompletableFuture<ReadReply> read(
      TxnRequest txn, LongUnaryOperator revisions, EtcdCall call) {
    Transaction transaction = KvRequests.transaction(txn, revisions).getTransaction();
    return call.read(newRead(isSerializable(txn)).setTransaction(transaction).build())
        .exceptionallyCompose(EtcdKv::adviseOnSize);
  }

  private static TxnResponse response(
      TxnRequest txn, ReadReply reply, LongConsumer checkRevision, EtcdCall call) {
    return new KvResponses(reply.getHeader().getRevision(), false, checkRevision)
        .transaction(txn, reply.getTransaction())
        .setHeader(call.header(reply))
        .build();
  }

  /** Unlike in etcd, comparisons without any step are linearizable. */
  private static boolean isSerializable(TxnRequest txn) {
    return txn.getSuccessCount() + txn.getFailureCount() > 0
        && KvRequests.steps(txn).allMatch(step -> step.getRequestRange().getSerializable());
  }

  /** Returns the ranges, puts and deletes at every depth. */
  private static Stream<RequestOp> leaves(TxnRequest txn) {
    return KvRequests.steps(txn)
        .flatMap(step -> step.hasRequestTxn() ? leaves(step.getRequestTxn()) : Stream.of(step));
  }

  private static LongStream revisions(TxnRequest txn) {
    return leaves(txn).mapToLong(step -> step.getRequestRange().getRevision());
  }

  /** Raises the compaction revision. No data is removed, so {@code physical} needs no wait. */
  private static CompletableFuture<CompactionResponse> compact(
      CompactionRequest request, EtcdCall call) {
    var response = CompactionResponse.newBuilder();
    if (request.getRevision() <= 0) {
      return history(false, call)
          .thenApply(history -> {
            require(request.getRevision() > floor(history), EtcdError.COMPACTED);
            return response.setHeader(call.header(history)).build();
          });
    }
    var compact = Compact.newBuilder().setRevision(request.getRevision());
    return call.write(Operation.newBuilder().setCompact(compact).build())
        .thenApply(result -> response.setHeader(call.header(result)).build());
  }

  /** Returns the compaction revision, which in etcd is -1 before the first compaction. */
  private static long floor(ReadReply history) {
    long revision = history.getHistory().getCompactRevision();
    return revision == 0 ? -1 : revision;
  }

  static CompletableFuture<ReadReply> history(boolean serializable, EtcdCall call) {
    return call.read(newRead(serializable).setHistory(Empty.getDefaultInstance()).build());
  }

  private static ReadRequest.Builder newRead(boolean serializable) {
    return serializable
        ? ReadRequest.newBuilder().setOptions(SERIALIZABLE)
        : ReadRequest.newBuilder();
  }
}
