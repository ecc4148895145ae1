package io.quorate.client.internal;

import io.quorate.client.Bytes;
import io.quorate.client.ConcernNotMetException;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.DeleteOptions;
import io.quorate.client.DeleteRangeResult;
import io.quorate.client.DeleteResult;
import io.quorate.client.ErrorDetails;
import io.quorate.client.GetResult;
import io.quorate.client.MultiGetResult;
import io.quorate.client.OpResult;
import io.quorate.client.OperationId;
import io.quorate.client.OperationOutcome;
import io.quorate.client.Outcome;
import io.quorate.client.OutcomeUnknownException;
import io.quorate.client.PutOptions;
import io.quorate.client.PutResult;
import io.quorate.client.QuorateException;
import io.quorate.client.ScanOptions;
import io.quorate.client.ScanPage;
import io.quorate.client.Transaction;
import io.quorate.client.TransactionResult;
import io.quorate.client.WriteInfo;
import io.quorate.client.WriteLostException;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.MultiGet;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Resolve;
import io.quorate.proto.v1.WriteReply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The operations on keys as requests, and their replies as results. The futures complete on the
 * loop. Open only for {@link RecordedKvCalls}.
 */
class KvCalls {
  private static final long RELEASE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ClientContext core;

  KvCalls(ClientContext core) {
    this.core = core;
  }

  CompletableFuture<PutResult> put(
      CallOptions view, Bytes key, Bytes value, PutOptions options, CallScope scope) {
    var put =
        Put.newBuilder()
            .setKey(Encode.bytes(key))
            .setValue(Encode.bytes(value))
            .setPrecondition(Encode.precondition(options.precondition()))
            .setLeaseId(options.leaseId())
            .setReturnPrevious(options.returnPrevious());
    return write(view, Operation.newBuilder().setPut(put).build(), scope)
        .thenApply(
            written -> {
              var result = written.reply().getResult().getPut();
              return new PutResult(
                  result.getVersion(),
                  result.getCreateIndex(),
                  result.hasPrevious()
                      ? Optional.of(Decode.keyValue(result.getPrevious()))
                      : Optional.empty(),
                  written.info(),
                  written.reply().getTentative());
            });
  }

  CompletableFuture<DeleteResult> delete(
      CallOptions view, Bytes key, DeleteOptions options, CallScope scope) {
    var delete =
        Delete.newBuilder()
            .setKey(Encode.bytes(key))
            .setPrecondition(Encode.precondition(options.precondition()))
            .setReturnPrevious(options.returnPrevious());
    return write(view, Operation.newBuilder().setDelete(delete).build(), scope)
        .thenApply(
            written -> {
              var result = written.reply().getResult().getDelete();
              return new DeleteResult(
                  result.getDeleted(),
                  result.hasPrevious()
                      ? Optional.of(Decode.keyValue(result.getPrevious()))
                      : Optional.empty(),
                  written.info());
            });
  }

  /** Of a range to delete; an empty one would delete more than anybody means. */
  static Bytes border(Bytes key) {
    if (key.isEmpty()) {
      throw new IllegalArgumentException(
          "the range to delete has an empty start, end or prefix; deleteFrom and deleteAll delete"
              + " without an end");
    }
    return key;
  }

  /** An empty end means to the last key. */
  CompletableFuture<DeleteRangeResult> deleteRange(
      CallOptions view, Bytes start, Bytes end, CallScope scope) {
    return deleteRange(view, start, end, scope, 0);
  }

  private CompletableFuture<DeleteRangeResult> deleteRange(
      CallOptions view, Bytes start, Bytes end, CallScope scope, long before) {
    var operation =
        Operation.newBuilder().setDeleteRange(Encode.deleteRange(start, end, 0)).build();
    return write(view, operation, scope)
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(ofRange(before, ClientContext.unwrap(failure))))
        .thenCompose(
            written -> {
              var result = written.reply().getResult().getDeleteRange();
              var deleted = before + result.getDeleted();
              scope.restartTimeout();
              return result.getMore()
                  ? deleteRange(view, Decode.bytes(result.getResume()), end, scope, deleted)
                  : CompletableFuture.completedFuture(
                      new DeleteRangeResult(deleted, written.info()));
            });
  }

  /** What a chunk's failure means for the whole range, of which so many keys had been deleted. */
  private static Throwable ofRange(long before, Throwable failure) {
    if (failure instanceof ConcernNotMetException unmet
        && unmet.result().orElse(null) instanceof OpResult.DeleteRange done) {
      var all = new OpResult.DeleteRange(before + done.deleted(), done.more(), done.resume());
      return done.more()
          ? partly(all.deleted() + " keys", failure)
          : new ConcernNotMetException(
              unmet.failure(),
              unmet.index(),
              unmet.acknowledgedBy(),
              unmet.wanted(),
              Optional.of(all),
              unmet.write());
    }
    return before == 0 ? failure : partly(before + " keys", failure);
  }

  /**
   * Some chunks were deleted, so whatever the last one says, the whole is neither applied nor not.
   */
  static QuorateException partly(String deleted, Throwable failure) {
    return incomplete(
        deleted + " had been deleted before this; repeat the call to delete the rest", failure);
  }

  /** Returns the failure of a call of which only some requests were applied. */
  static QuorateException incomplete(String progress, Throwable failure) {
    if (!(failure instanceof QuorateException cause)) {
      return ClientContext.bug(failure);
    }
    return new OutcomeUnknownException(
        new ErrorDetails(
            cause.code(),
            Outcome.UNKNOWN,
            progress + ": " + cause.getMessage(),
            true,
            cause.retryAfter(),
            cause.node(),
            cause.attempts(),
            cause.operationId(),
            cause));
  }

  CompletableFuture<TransactionResult> transaction(
      CallOptions view, Transaction transaction, CallScope scope) {
    var operation = Operation.newBuilder().setTransaction(Encode.transaction(transaction)).build();
    return write(view, operation, scope)
        .thenApply(
            written -> {
              var result = written.reply().getResult().getTransaction();
              return new TransactionResult(
                  result.getSucceeded(),
                  result.getResultsList().stream().map(Decode::result).toList(),
                  written.info());
            });
  }

  /** An acknowledged write. */
  record Written(WriteReply reply, WriteInfo info) {}

  /** Once, in the session. */
  CompletableFuture<Written> write(CallOptions view, Operation operation, CallScope scope) {
    var request = new Request.Write(operation, Encode.concern(view.concern()), true);
    return core.calls
        .submit(request, scope)
        .thenApply(
            answer -> {
              var reply = answer.reply().getWrite();
              var id = answer.operation();
              if (id == null) {
                throw new AssertionError("a write in a session without a sequence");
              }
              return new Written(reply, Decode.writeInfo(reply, id));
            });
  }

  /** Resolving bears repetition: it answers the same for ever. */
  CompletableFuture<OperationOutcome> resolve(OperationId id, CallScope scope) {
    var operation =
        Operation.newBuilder()
            .setResolve(
                Resolve.newBuilder().setSessionId(id.sessionId()).setSequence(id.sequence()))
            .build();
    return core.calls
        .submit(new Request.Write(operation, null, false), scope)
        .thenApply(
            answer -> {
              // An answer that is quicker than this stage is handled by the caller's thread.
              core.loop.run(() -> core.calls.sessions().resolved(id));
              return resolution(id, answer.reply().getWrite());
            });
  }

  private static OperationOutcome resolution(OperationId id, WriteReply reply) {
    var resolved = reply.getResult().getResolve();
    var result = resolved.getResult();
    if (!resolved.getApplied()) {
      return new OperationOutcome(
          id, Outcome.NOT_APPLIED, resolved.getIndex(), Optional.empty(), Optional.empty());
    }
    if (result.hasRejected()) {
      var error = Failures.error(result.getRejected(), reply.getNode());
      var failure =
          new ErrorDetails(
              Failures.code(error.getCode()),
              Outcome.NOT_APPLIED,
              error.getMessage(),
              false,
              Optional.empty(),
              error.getNode(),
              List.of(),
              Optional.of(id),
              null);
      return new OperationOutcome(
          id,
          Outcome.NOT_APPLIED,
          resolved.getIndex(),
          Optional.empty(),
          Optional.of(Failures.exception(failure, error)));
    }
    OpResult done = Decode.result(result);
    return new OperationOutcome(
        id, Outcome.APPLIED, resolved.getIndex(), Optional.of(done), Optional.empty());
  }

  CompletableFuture<GetResult> get(CallOptions view, Bytes key, CallScope scope) {
    var read = ReadRequest.newBuilder().setGet(Get.newBuilder().setKey(Encode.bytes(key)));
    return read(view, read, scope)
        .thenApply(
            reply ->
                new GetResult(Decode.found(reply.getGet()), Decode.evidence(reply.getEvidence())));
  }

  CompletableFuture<MultiGetResult> multiGet(CallOptions view, List<Bytes> keys, CallScope scope) {
    var get = MultiGet.newBuilder();
    keys.forEach(key -> get.addKeys(Encode.bytes(key)));
    return read(view, ReadRequest.newBuilder().setMultiGet(get), scope)
        .thenApply(
            reply ->
                new MultiGetResult(
                    reply.getMultiGet().getResultsList().stream().map(Decode::found).toList(),
                    Decode.evidence(reply.getEvidence())));
  }

  CompletableFuture<ScanPage> scanPage(
      CallOptions view, ScanOptions options, @Nullable PageToken page, CallScope scope) {
    var scan = Encode.scan(options).toBuilder();
    if (page != null) {
      scan.setPage(page.page());
    }
    var sent = core.token.get();
    var read = options(view, sent, ReadRequest.newBuilder().setScan(scan));
    var request =
        page == null
            ? new Request.Read(read, view.preference())
            : new Request.Page(read, page.node());
    return core.calls
        .submit(request, scope)
        .thenApply(
            answer -> {
              var reply = answer.reply().getRead();
              var found = reply.getScan();
              var evidence = reply.hasEvidence() ? reply.getEvidence() : found.getEvidence();
              return new ScanPage(
                  Decode.keyValues(found.getKvsList()),
                  PageToken.next(answer.link().node().idOrAddress(), found.getNextPage()),
                  Decode.evidence(evidence));
            })
        .whenComplete(
            (found, failure) -> {
              lost(sent, read, failure);
              scope.leave(); // a page that is read ahead may rest for long
            });
  }

  /** The node need not keep the state for further pages. Nobody waits for its answer. */
  void release(CallOptions view, ScanOptions options, PageToken page) {
    var scan = Encode.scan(options).toBuilder().setPage(page.page()).setRelease(true);
    var read = options(view, null, ReadRequest.newBuilder().setScan(scan));
    var unused =
        core.calls.submit(new Request.Page(read, page.node()), new CallScope(RELEASE_NANOS));
  }

  CompletableFuture<ReadReply> read(CallOptions view, ReadRequest.Builder read, CallScope scope) {
    var sent = core.token.get();
    var request = options(view, sent, read);
    return core.calls
        .submit(new Request.Read(request, view.preference()), scope)
        .thenApply(answer -> answer.reply().getRead())
        .whenComplete((reply, failure) -> lost(sent, request, failure));
  }

  private static ReadRequest options(
      CallOptions view, @Nullable ConsistencyToken session, ReadRequest.Builder read) {
    return read.setOptions(readOptions(view, session)).build();
  }

  static ReadOptions readOptions(CallOptions view, @Nullable ConsistencyToken session) {
    var options = ReadOptions.newBuilder();
    var wanted = view.consistency();
    var token = view.token();
    if (wanted.equals(Consistency.SESSION)) {
      options.setConsistency(io.quorate.proto.v1.Consistency.SESSION);
      if (session != null) {
        // One of another cluster is for the node to refuse.
        var same = token == null || token.group().equals(session.group());
        options.setToken(Encode.token(token == null ? session : same ? session.max(token) : token));
      } else if (token != null) {
        options.setToken(Encode.token(token));
      }
    } else if (wanted instanceof Consistency.AtLeast least) {
      options
          .setConsistency(io.quorate.proto.v1.Consistency.AT_LEAST)
          .setToken(Encode.token(least.token()));
    } else if (wanted instanceof Consistency.Bounded bounded) {
      options
          .setConsistency(io.quorate.proto.v1.Consistency.BOUNDED)
          .setMaxStalenessMs((int) bounded.staleness().toMillis());
    } else if (wanted.equals(Consistency.LEASE)) {
      options.setConsistency(io.quorate.proto.v1.Consistency.LEASE);
    } else if (wanted.equals(Consistency.EVENTUAL)) {
      options.setConsistency(io.quorate.proto.v1.Consistency.EVENTUAL);
    } else {
      options.setConsistency(io.quorate.proto.v1.Consistency.LINEARIZABLE);
    }
    return options.build();
  }

  /**
   * The history that the session's token was on is gone; the caller is told now, and later reads
   * start afresh. A token that the user gave says nothing of the session's own.
   */
  private void lost(
      @Nullable ConsistencyToken sent, ReadRequest request, @Nullable Throwable failure) {
    var cause = failure == null ? null : ClientContext.unwrap(failure);
    if (cause instanceof WriteLostException
        && sent != null
        && Decode.token(request.getOptions().getToken()).equals(sent)) {
      core.token.forget(sent, core.channels.group.epoch());
    }
  }
}
