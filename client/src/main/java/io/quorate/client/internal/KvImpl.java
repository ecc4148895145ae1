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
import io.quorate.client.Kv;
import io.quorate.client.MultiGetResult;
import io.quorate.client.PutOptions;
import io.quorate.client.PutResult;
import io.quorate.client.ReadPreference;
import io.quorate.client.ScanCursor;
import io.quorate.client.ScanOptions;
import io.quorate.client.ScanPage;
import io.quorate.client.Transaction;
import io.quorate.client.TransactionResult;
import io.quorate.client.WatchBuilder;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteInfo;
import io.quorate.proto.v1.WatchRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Implements the blocking key-value API on top of {@link KvCalls}. Thread-safe. */
record KvImpl(ClientContext context, KvCalls kv, CallOptions callOptions) implements Kv {

  private Kv with(CallOptions newOptions) {
    return new KvImpl(context, kv, newOptions);
  }

  @Override
  public Kv withConsistency(Consistency consistency) {
    return with(callOptions.with(consistency));
  }

  @Override
  public Kv withToken(ConsistencyToken token) {
    return with(callOptions.withToken(token));
  }

  @Override
  public Kv withReadPreference(ReadPreference preference) {
    return with(callOptions.with(preference));
  }

  @Override
  public Kv withWriteConcern(WriteConcern concern) {
    return with(callOptions.with(concern));
  }

  @Override
  public Kv withBackgroundWrites() {
    return with(callOptions.inBackground());
  }

  @Override
  public Kv withTimeout(Duration timeout) {
    return with(callOptions.with(timeout));
  }

  @Override
  public AsyncKv async() {
    return new AsyncKvImpl(context, kv, callOptions);
  }

  private <T> T run(long bytes, Function<CallScope, CompletableFuture<T>> body) {
    return context.block(callOptions.timeout(), bytes, body);
  }

  @Override
  public PutResult put(Bytes key, Bytes value, PutOptions options) {
    return run(key.size() + value.size(), scope -> kv.put(callOptions, key, value, options, scope));
  }

  @Override
  public GetResult get(Bytes key) {
    return run(key.size(), scope -> kv.get(callOptions, key, scope));
  }

  @Override
  public GetResult get(Bytes key, long revision) {
    Ranges.atLeast("revision", revision, 1); // 0 would read the current state.

    return run(key.size(), scope -> kv.getAt(callOptions, key, revision, scope));
  }

  @Override
  public MultiGetResult multiGet(List<Bytes> keys) {
    return run(KvCalls.size(keys), scope -> kv.multiGet(callOptions, keys, scope));
  }

  @Override
  public DeleteResult delete(Bytes key, DeleteOptions options) {
    return run(key.size(), scope -> kv.delete(callOptions, key, options, scope));
  }

  @Override
  public DeleteRangeResult deleteRange(Bytes start, Bytes end) {
    return delete(KvCalls.requireNonEmptyBound(start), KvCalls.requireNonEmptyBound(end));
  }

  @Override
  public DeleteRangeResult deleteFrom(Bytes start) {
    return delete(KvCalls.requireNonEmptyBound(start), Bytes.EMPTY);
  }

  @Override
  public DeleteRangeResult deleteAll() {
    return delete(Bytes.EMPTY, Bytes.EMPTY);
  }

  private DeleteRangeResult delete(Bytes start, Bytes end) {
    return run(start.size() + end.size(), scope -> kv.deleteRange(callOptions, start, end, scope));
  }

  @Override
  public ScanCursor scan(ScanOptions options) {
    return new ScanCursorImpl.Keys(context, kv, callOptions, options);
  }

  @Override
  public ScanPage scanPage(ScanOptions options) {
    return run(KvCalls.size(options), scope -> kv.scanPage(callOptions, options, null, scope));
  }

  @Override
  public ScanPage scanPage(ScanOptions options, String page) {
    var token = PageToken.parse(page);
    return run(KvCalls.size(options), scope -> kv.scanPage(callOptions, options, token, scope));
  }

  @Override
  public CountResult count(ScanOptions options) {
    return run(KvCalls.size(options), scope -> kv.count(callOptions, options, scope));
  }

  @Override
  public WatchBuilder watch(Bytes key) {
    return new WatchBuilderImpl(
        context, callOptions, WatchRequest.newBuilder().setKey(ProtoEncoder.bytes(key)));
  }

  @Override
  public WatchBuilder watchPrefix(Bytes prefix) {
    return new WatchBuilderImpl(
        context, callOptions, WatchRequest.newBuilder().setPrefix(ProtoEncoder.bytes(prefix)));
  }

  @Override
  public TransactionResult transaction(Transaction transaction) {
    return run(
        ProtoEncoder.transaction(transaction).getSerializedSize(),
        scope -> kv.transaction(callOptions, transaction, scope));
  }

  @Override
  public Optional<WriteInfo> putAll(Map<Bytes, Bytes> entries) {
    return entries.isEmpty()
        ? Optional.empty()
        : BatchSplitter.lastWrite(
            BatchSplitter.puts(entries)
                .send(batch -> transaction(BatchSplitter.transaction(batch))));
  }

  @Override
  public List<Optional<KeyValue>> getAll(List<Bytes> keys) {
    return BatchSplitter.values(BatchSplitter.keys(keys).send(this::multiGet));
  }
}
