package io.quorate.client.internal;

import io.quorate.client.Bytes;
import io.quorate.client.DeleteOptions;
import io.quorate.client.DeleteRangeResult;
import io.quorate.client.DeleteResult;
import io.quorate.client.GetResult;
import io.quorate.client.MultiGetResult;
import io.quorate.client.PutOptions;
import io.quorate.client.PutResult;
import io.quorate.client.Transaction;
import io.quorate.client.TransactionResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A {@link KvCalls} that records each operation in the history: its invocation before the request
 * is sent, and its outcome when it completes.
 */
final class RecordedKvCalls extends KvCalls {
  private final OperationRecorder log;

  RecordedKvCalls(ClientContext context, OperationRecorder log) {
    super(context);
    this.log = log;
  }

  @Override
  CompletableFuture<PutResult> put(
      CallOptions callOptions, Bytes key, Bytes value, PutOptions options, CallScope scope) {
    var record = log.put(key, value, options, scope);
    return super.put(callOptions, key, value, options, scope).whenComplete(record::done);
  }

  @Override
  CompletableFuture<DeleteResult> delete(
      CallOptions callOptions, Bytes key, DeleteOptions options, CallScope scope) {
    var record = log.delete(key, options, scope);
    return super.delete(callOptions, key, options, scope).whenComplete(record::done);
  }

  @Override
  CompletableFuture<DeleteRangeResult> deleteRange(
      CallOptions callOptions, Bytes start, Bytes end, CallScope scope) {
    var record = log.deleteRange(start, end);
    return super.deleteRange(callOptions, start, end, scope).whenComplete(record::done);
  }

  @Override
  CompletableFuture<TransactionResult> transaction(
      CallOptions callOptions, Transaction transaction, CallScope scope) {
    var record = log.transaction(transaction);
    return super.transaction(callOptions, transaction, scope).whenComplete(record::done);
  }

  @Override
  CompletableFuture<GetResult> get(CallOptions callOptions, Bytes key, CallScope scope) {
    var record = log.get(key, callOptions.consistency(), scope);
    return super.get(callOptions, key, scope).whenComplete(record::done);
  }

  @Override
  CompletableFuture<MultiGetResult> multiGet(
      CallOptions callOptions, List<Bytes> keys, CallScope scope) {
    var record = log.multiGet(keys, callOptions.consistency());
    return super.multiGet(callOptions, keys, scope).whenComplete(record::done);
  }
}
