package io.quorate.client.internal;

import io.quorate.client.AsyncKv;
import io.quorate.client.Bytes;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.CountResult;
import io.quorate.client.DeleteOptions;
import io.quorate.client.DeleteRangeResult;
import io.quorate.client.DeleteResult;
import io.quorate.client.GetResult;
import io.quorate.client.KeyValue;
import io.quorate.client.MultiGetResult;
import io.quorate.client.PutOptions;
import io.quorate.client.PutResult;
import io.quorate.client.ReadPreference;
import io.quorate.client.ScanOptions;
import io.quorate.client.ScanPage;
import io.quorate.client.Transaction;
import io.quorate.client.TransactionResult;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Implements the asynchronous key-value API on top of {@link KvCalls}. Thread-safe. */
record AsyncKvImpl(ClientContext context, KvCalls kv, CallOptions callOptions) implements AsyncKv {

  private AsyncKv with(CallOptions newOptions) {
    return new AsyncKvImpl(context, kv, newOptions);
  }

  @Override
  public AsyncKv withConsistency(Consistency consistency) {
    return with(callOptions.with(consistency));
  }

  @Override
  public AsyncKv withToken(ConsistencyToken token) {
    return with(callOptions.withToken(token));
  }

  @Override
  public AsyncKv withReadPreference(ReadPreference preference) {
    return with(callOptions.with(preference));
  }

  @Override
  public AsyncKv withWriteConcern(WriteConcern concern) {
    return with(callOptions.with(concern));
  }

  @Override
  public AsyncKv withTimeout(Duration timeout) {
    return with(callOptions.with(timeout));
  }

  private <T> CompletableFuture<T> run(long bytes, Function<CallScope, CompletableFuture<T>> body) {
    return context.async(callOptions.timeout(), bytes, body);
  }

  @Override
  public CompletableFuture<PutResult> put(Bytes key, Bytes value, PutOptions options) {
    return run(key.size() + value.size(), scope -> kv.put(callOptions, key, value, options, scope));
  }

  @Override
  public CompletableFuture<GetResult> get(Bytes key) {
    return run(key.size(), scope -> kv.get(callOptions, key, scope));
  }

  @Override
  public CompletableFuture<GetResult> get(Bytes key, long revision) {
    Ranges.atLeast("revision", revision, 1); // 0 would read the current state.

    return run(key.size(), scope -> kv.getAt(callOptions, key, revision, scope));
  }

  @Override
  public CompletableFuture<MultiGetResult> multiGet(List<Bytes> keys) {
    return run(KvCalls.size(keys), scope -> kv.multiGet(callOptions, keys, scope));
  }

  @Override
  public CompletableFuture<DeleteResult> delete(Bytes key, DeleteOptions options) {
    return run(key.size(), scope -> kv.delete(callOptions, key, options, scope));
  }

  @Override
  public CompletableFuture<DeleteRangeResult> deleteRange(Bytes start, Bytes end) {
    return delete(KvCalls.requireNonEmptyBound(start), KvCalls.requireNonEmptyBound(end));
  }

  @Override
  public CompletableFuture<DeleteRangeResult> deleteFrom(Bytes start) {
    return delete(KvCalls.requireNonEmptyBound(start), Bytes.EMPTY);
  }

  @Override
  public CompletableFuture<DeleteRangeResult> deleteAll() {
    return delete(Bytes.EMPTY, Bytes.EMPTY);
  }

  private CompletableFuture<DeleteRangeResult> delete(Bytes start, Bytes end) {
    return run(start.size() + end.size(), scope -> kv.deleteRange(callOptions, start, end, scope));
  }

  @Override
  public CompletableFuture<ScanPage> scanPage(ScanOptions options) {
    return run(KvCalls.size(options), scope -> kv.scanPage(callOptions, options, null, scope));
  }

  @Override
  public CompletableFuture<ScanPage> scanPage(ScanOptions options, String page) {
    var token = PageToken.parse(page);
    return run(KvCalls.size(options), scope -> kv.scanPage(callOptions, options, token, scope));
  }

  @Override
  public CompletableFuture<CountResult> count(ScanOptions options) {
    return run(KvCalls.size(options), scope -> kv.count(callOptions, options, scope));
  }

  @Override
  public CompletableFuture<TransactionResult> transaction(Transaction transaction) {
    return run(
        ProtoEncoder.transaction(transaction).getSerializedSize(),
        scope -> kv.transaction(callOptions, transaction, scope));
  }

  @Override
  public CompletableFuture<Optional<WriteInfo>> putAll(Map<Bytes, Bytes> entries) {
    return entries.isEmpty()
        ? CompletableFuture.completedFuture(Optional.empty())
        : BatchSplitter.puts(entries)
            .sendAsync(
                batch -> transaction(BatchSplitter.transaction(batch)), BatchSplitter::lastWrite);
  }

  @Override
  public CompletableFuture<List<Optional<KeyValue>>> getAll(List<Bytes> keys) {
    return BatchSplitter.keys(keys).sendAsync(this::multiGet, BatchSplitter::values);
  }
}
