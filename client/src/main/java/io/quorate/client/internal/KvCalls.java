package io.quorate.client.internal;

import io.quorate.client.Bytes;
import io.quorate.client.ConcernNotMetException;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.CountResult;
import io.quorate.client.DeleteOptions;
import io.quorate.client.DeleteRangeResult;
import io.quorate.client.DeleteResult;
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
import io.quorate.client.ResponseHeader;
import io.quorate.client.ScanOptions;
import io.quorate.client.ScanPage;
import io.quorate.client.Transaction;
import io.quorate.client.TransactionResult;
import io.quorate.client.WriteInfo;
import io.quorate.client.WriteLostException;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.MultiGet;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Resolve;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.WriteReply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Translates key-value operations into requests, and their responses into results. The returned
 * futures complete on the event loop. The class is non-final only so that {@link RecordedKvCalls}
 * can extend it.
 */
class KvCalls {
  private static final long RELEASE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int COUNT_PAGE_KEYS = 100_000;

  private final ClientContext context;

  KvCalls(ClientContext context) {
    this.context = context;
  }

  CompletableFuture<PutResult> put(
      CallOptions callOptions, Bytes key, Bytes value, PutOptions options, CallScope scope) {
    var put = ProtoEncoder.put(key, value, options);
    return write(callOptions, Operation.newBuilder().setPut(put).build(), scope)
        .thenApply(written -> {
          var result = written.reply().getResult().getPut();
          return new Results.PutResult(
              result.getVersion(),
              result.getCreateRevision(),
              result.hasPrevious()
                  ? Optional.of(ProtoDecoder.keyValue(result.getPrevious()))
                  : Optional.empty(),
              written.info(),
              written.reply().getTentative());
        });
  }

  CompletableFuture<DeleteResult> delete(
      CallOptions callOptions, Bytes key, DeleteOptions options, CallScope scope) {
    var delete = ProtoEncoder.delete(key, options);
    return write(callOptions, Operation.newBuilder().setDelete(delete).build(), scope)
        .thenApply(written -> {
          var result = written.reply().getResult().getDelete();
          return new Results.DeleteResult(
              result.getDeleted(),
              result.hasPrevious()
                  ? Optional.of(ProtoDecoder.keyValue(result.getPrevious()))
                  : Optional.empty(),
              written.info());
        });
  }

  /**
   * Returns the given bound of a range delete, or throws if it is empty. An empty bound would
   * delete more than the caller is likely to intend.
   */
  static Bytes requireNonEmptyBound(Bytes key) {
    if (key.isEmpty()) {
      throw new IllegalArgumentException(
          "the start, end or prefix of a range delete must not be empty; use deleteFrom or"
              + " deleteAll to delete an unbounded range");
    }
    return key;
  }

  /**
   * Deletes a range of keys, in several chunks if necessary. An empty {@code end} means no upper
   * bound.
   */
  CompletableFuture<DeleteRangeResult> deleteRange(
      CallOptions callOptions, Bytes start, Bytes end, CallScope scope) {
    return deleteRange(callOptions, start, end, scope, 0);
  }

  private CompletableFuture<DeleteRangeResult> deleteRange(
      CallOptions callOptions, Bytes start, Bytes end, CallScope scope, long before) {
    var operation =
        Operation.newBuilder().setDeleteRange(ProtoEncoder.deleteRange(start, end, 0)).build();
    return write(callOptions, operation, scope)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(rangeFailure(before, ClientContext.unwrap(failure))))
        .thenCompose(written -> {
          var result = written.reply().getResult().getDeleteRange();
          var deleted = before + result.getDeleted();
          scope.restartTimeout();
          return result.getMore()
              ? deleteRange(
                  callOptions, ProtoDecoder.bytes(result.getResume()), end, scope, deleted)
              : CompletableFuture.completedFuture(
                  new Results.DeleteRangeResult(deleted, written.info()));
        });
  }

  /**
   * Builds the error for a multi-request range delete after one of its requests has failed. {@code
   * before} is the number of keys that the earlier requests deleted.
   */
  private static Throwable rangeFailure(long before, Throwable failure) {
    if (failure instanceof ConcernNotMetException unmet
        && unmet.result().orElse(null) instanceof OpResult.DeleteRange done) {
      var all = new Results.DeleteRange(before + done.deleted(), done.more(), done.resume());
      return done.more()
          ? partiallyDeleted(all.deleted() + " keys", failure)
          : new ConcernNotMetException(
              unmet.details(),
              unmet.index(),
              unmet.acknowledgedBy(),
              unmet.requiredMembers(),
              Optional.of(all),
              unmet.write());
    }
    return before == 0 ? failure : partiallyDeleted(before + " keys", failure);
  }

  /**
   * Returns the exception for a multi-request delete that failed after deleting some of the data.
   * The exception always reports an UNKNOWN outcome, even if the failed request itself had no
   * effect.
   */
  static QuorateException partiallyDeleted(String deleted, Throwable failure) {
    return incomplete(
        deleted + " had been deleted before the call failed; retry the call to delete the rest",
        failure);
  }

  /**
   * Returns the exception for a multi-request call that failed after some of its requests were
   * applied.
   */
  static QuorateException incomplete(String progress, Throwable failure) {
    if (!(failure instanceof QuorateException cause)) {
      return ClientContext.internalError(failure);
    }
    return new OutcomeUnknownException(
        new Results.ErrorDetails(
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
      CallOptions callOptions, Transaction transaction, CallScope scope) {
    return transaction(callOptions, ProtoEncoder.transaction(transaction), scope);
  }

  CompletableFuture<TransactionResult> transaction(
      CallOptions callOptions, io.quorate.proto.v1.Transaction transaction, CallScope scope) {
    return write(callOptions, Operation.newBuilder().setTransaction(transaction).build(), scope)
        .thenApply(written -> {
          context.replyListener.accept(written.reply());
          var result = written.reply().getResult().getTransaction();
          return new Results.TransactionResult(
              result.getSucceeded(),
              result.getResultsList().stream().map(ProtoDecoder::result).toList(),
              written.info());
        });
  }

  /** The response to an acknowledged write, with its decoded metadata. */
  record Written(WriteReply reply, WriteInfo info) {}

  /** Submits a write in the client's session, so that retries apply it at most once. */
  CompletableFuture<Written> write(CallOptions callOptions, Operation operation, CallScope scope) {
    var request =
        new Request.Write(
            operation, ProtoEncoder.concern(callOptions.concern()), true, callOptions.background());
    return context
        .calls
        .submit(request, scope)
        .thenApply(response -> {
          var reply = response.reply().getWrite();
          var id = response.operation();
          if (id == null) {
            throw new AssertionError("session write has no sequence number");
          }
          return new Written(reply, ProtoDecoder.writeInfo(reply, id));
        });
  }

  /**
   * Asks the cluster whether an earlier write was applied. If the write was not applied, the
   * cluster also prevents it from being applied later, so repeating the request returns the same
   * result.
   */
  CompletableFuture<OperationOutcome> resolve(OperationId id, CallScope scope) {
    var operation =
        Operation.newBuilder()
            .setResolve(
                Resolve.newBuilder().setSessionId(id.sessionId()).setSequence(id.sequence()))
            .build();
    return context
        .calls
        .submit(new Request.Write(operation, null, false, false), scope)
        .thenApply(response -> {
          // Switch to the event loop explicitly. If the future was already complete, this
          // callback is running on the caller's thread.
          context.loop.run(() -> context.calls.sessions().onResolved(id));
          context.replyListener.accept(response.reply().getWrite());
          return toOutcome(id, response.reply().getWrite());
        });
  }

  private static OperationOutcome toOutcome(OperationId id, WriteReply reply) {
    var resolved = reply.getResult().getResolve();
    var result = resolved.getResult();
    if (!resolved.getApplied()) {
      return new Results.OperationOutcome(
          id, Outcome.NOT_APPLIED, resolved.getIndex(), Optional.empty(), Optional.empty());
    }
    if (result.hasRejected()) {
      var error = ErrorMapper.error(result, reply.getNode());
      var failure =
          new Results.ErrorDetails(
              ErrorMapper.code(error.getCode()),
              Outcome.NOT_APPLIED,
              error.getMessage(),
              false,
              Optional.empty(),
              ProtoDecoder.nonEmpty(error.getNode()),
              List.of(),
              Optional.of(id),
              null);
      return new Results.OperationOutcome(
          id,
          Outcome.NOT_APPLIED,
          resolved.getIndex(),
          Optional.empty(),
          Optional.of(ErrorMapper.exception(failure, error)));
    }
    OpResult done = ProtoDecoder.result(result);
    return new Results.OperationOutcome(
        id, Outcome.APPLIED, resolved.getIndex(), Optional.of(done), Optional.empty());
  }

  CompletableFuture<GetResult> get(CallOptions callOptions, Bytes key, CallScope scope) {
    return getAt(callOptions, key, 0, scope);
  }

  /** Returns the size of the keys, for {@link InFlightLimiter}. */
  static long size(List<Bytes> keys) {
    return keys.stream().mapToLong(Bytes::size).sum();
  }

  static long size(ScanOptions options) {
    return ProtoEncoder.scan(options).getSerializedSize();
  }

  /** Reads a key at a revision. It is not recorded, because it would look like a stale read. */
  final CompletableFuture<GetResult> getAt(
      CallOptions callOptions, Bytes key, long revision, CallScope scope) {
    var get = Get.newBuilder().setKey(ProtoEncoder.bytes(key)).setAtRevision(revision);
    return read(callOptions, ReadRequest.newBuilder().setGet(get), scope)
        .thenApply(reply ->
            new Results.GetResult(
                ProtoDecoder.found(reply.getGet()), ProtoDecoder.header(reply.getHeader())));
  }

  CompletableFuture<MultiGetResult> multiGet(
      CallOptions callOptions, List<Bytes> keys, CallScope scope) {
    var get = MultiGet.newBuilder();
    keys.forEach(key -> get.addKeys(ProtoEncoder.bytes(key)));
    return read(callOptions, ReadRequest.newBuilder().setMultiGet(get), scope)
        .thenApply(reply ->
            new Results.MultiGetResult(
                reply.getMultiGet().getResultsList().stream().map(ProtoDecoder::found).toList(),
                ProtoDecoder.header(reply.getHeader())));
  }

  /** A page of keys or documents that has not been decoded yet. */
  record RawPage(
      io.quorate.proto.v1.ScanPage found, Optional<String> next, ResponseHeader header) {}

  CompletableFuture<ScanPage> scanPage(
      CallOptions callOptions, ScanOptions options, @Nullable PageToken page, CallScope scope) {
    return rawPage(callOptions, ProtoEncoder.scan(options), page, scope)
        .thenApply(raw ->
            new Results.ScanPage(
                ProtoDecoder.keyValues(raw.found().getKvsList()), raw.next(), raw.header()));
  }

  CompletableFuture<CountResult> count(
      CallOptions callOptions, ScanOptions options, CallScope scope) {
    return count(callOptions, options, scope, null, 0);
  }

  private CompletableFuture<CountResult> count(
      CallOptions callOptions,
      ScanOptions options,
      CallScope scope,
      @Nullable PageToken page,
      long before) {
    long limit = options.limit() == 0 ? Long.MAX_VALUE : options.limit();
    var request =
        ProtoEncoder.scan(options).toBuilder()
            .setCountOnly(true)
            .setLimit((int) Math.min(COUNT_PAGE_KEYS, limit - before))
            .build();
    return rawPage(callOptions, request, page, scope)
        .thenCompose(raw -> {
          long total = before + raw.found().getCount();
          var next = raw.next().map(PageToken::parse);
          if (next.isPresent() && total < limit) {
            scope.restartTimeout();
            return count(callOptions, options, scope, next.get(), total);
          }
          next.ifPresent(token -> release(callOptions, request, token));
          return CompletableFuture.completedFuture(new Results.CountResult(total, raw.header()));
        });
  }

  CompletableFuture<RawPage> rawPage(
      CallOptions callOptions, ScanRequest range, @Nullable PageToken page, CallScope scope) {
    var scan = range.toBuilder();
    if (page != null) {
      scan.setPage(page.page());
    }
    var sent = context.token.get();
    var read = withReadOptions(callOptions, sent, ReadRequest.newBuilder().setScan(scan));
    var request =
        page == null
            ? new Request.Read(read, callOptions.preference())
            : new Request.Page(read, page.node());
    return context
        .calls
        .submit(request, scope)
        .thenApply(response -> {
          var reply = response.reply().getRead();
          var found = reply.getScan();
          return new RawPage(
              found,
              PageToken.next(response.connection().node().idOrAddress(), found.getNextPage()),
              ProtoDecoder.header(reply.getHeader()));
        })
        .whenComplete((found, failure) -> {
          resetTokenIfLost(context, sent, read.getOptions(), failure);
          // Drop the scope's reference to the raw response to save memory. A prefetched scan
          // page can keep the scope alive for a long time.
          scope.clearCurrent();
        });
  }

  /** Notifies the node that it can release the scan's snapshot. Does not wait for the response. */
  void release(CallOptions callOptions, ScanRequest range, PageToken page) {
    var scan = range.toBuilder().setPage(page.page()).setRelease(true);
    var read = withReadOptions(callOptions, null, ReadRequest.newBuilder().setScan(scan));
    var unused =
        context.calls.submit(
            new Request.Page(read, page.node()), new CallScope(RELEASE_TIMEOUT_NANOS));
  }

  CompletableFuture<ReadReply> read(
      CallOptions callOptions, ReadRequest.Builder read, CallScope scope) {
    var sent = context.token.get();
    var request = withReadOptions(callOptions, sent, read);
    return context
        .calls
        .submit(new Request.Read(request, callOptions.preference()), scope)
        .thenApply(response -> response.reply().getRead())
        .whenComplete(
            (reply, failure) -> resetTokenIfLost(context, sent, request.getOptions(), failure));
  }

  private static ReadRequest withReadOptions(
      CallOptions callOptions, @Nullable ConsistencyToken session, ReadRequest.Builder read) {
    return read.setOptions(readOptions(callOptions, session)).build();
  }

  static ReadOptions readOptions(CallOptions callOptions, @Nullable ConsistencyToken session) {
    var options = ReadOptions.newBuilder();
    var consistency = callOptions.consistency();
    var token = callOptions.token();
    if (consistency.equals(Consistency.SESSION)) {
      options.setConsistency(io.quorate.proto.v1.Consistency.SESSION);
      if (session != null) {
        // If the application's consistency token comes from a different cluster, do not merge it
        // with the session's token. Send it unchanged so that the node rejects it.
        var same = token == null || token.group().equals(session.group());
        options.setToken(
            ProtoEncoder.token(token == null ? session : same ? session.max(token) : token));
      } else if (token != null) {
        options.setToken(ProtoEncoder.token(token));
      }
    } else if (consistency instanceof Consistency.AtLeast atLeast) {
      options
          .setConsistency(io.quorate.proto.v1.Consistency.AT_LEAST)
          .setToken(ProtoEncoder.token(atLeast.token()));
    } else if (consistency instanceof Consistency.Bounded bounded) {
      options
          .setConsistency(io.quorate.proto.v1.Consistency.BOUNDED)
          .setMaxStalenessMs((int) bounded.staleness().toMillis());
    } else if (consistency.equals(Consistency.LEASE)) {
      options.setConsistency(io.quorate.proto.v1.Consistency.LEASE);
    } else if (consistency.equals(Consistency.EVENTUAL)) {
      options.setConsistency(io.quorate.proto.v1.Consistency.EVENTUAL);
    } else {
      options.setConsistency(io.quorate.proto.v1.Consistency.LINEARIZABLE);
    }
    return options.build();
  }

  /**
   * Resets the session's consistency token if a read failed because the token refers to a
   * rolled-back write. The caller thus gets the error only once, and later reads succeed. The
   * session's token is left unchanged if the failure was caused by a token that the application
   * supplied.
   */
  static void resetTokenIfLost(
      ClientContext context,
      @Nullable ConsistencyToken sent,
      ReadOptions options,
      @Nullable Throwable failure) {
    var cause = failure == null ? null : ClientContext.unwrap(failure);
    if (cause instanceof WriteLostException
        && sent != null
        && ProtoDecoder.token(options.getToken()).equals(sent)) {
      context.token.forget(sent, context.channels.identity.epoch());
    }
  }
}
