package io.quorate.client.internal;

import io.quorate.client.AsyncDocumentCollection;
import io.quorate.client.CollectionChanges;
import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.DeleteDocumentsResult;
import io.quorate.client.Document;
import io.quorate.client.DocumentPage;
import io.quorate.client.DocumentQuery;
import io.quorate.client.ExplainedCount;
import io.quorate.client.Filter;
import io.quorate.client.ReadPreference;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteDocumentsResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements the asynchronous collection API on top of {@link DocumentCalls}. Thread-safe. */
record AsyncCollectionImpl(ClientContext context, DocumentCalls calls, CallOptions callOptions)
    implements AsyncDocumentCollection {

  private AsyncDocumentCollection with(CallOptions newOptions) {
    return new AsyncCollectionImpl(context, calls, newOptions);
  }

  @Override
  public AsyncDocumentCollection withConsistency(Consistency consistency) {
    return with(callOptions.with(consistency));
  }

  @Override
  public AsyncDocumentCollection withToken(ConsistencyToken token) {
    return with(callOptions.withToken(token));
  }

  @Override
  public AsyncDocumentCollection withReadPreference(ReadPreference preference) {
    return with(callOptions.with(preference));
  }

  @Override
  public AsyncDocumentCollection withWriteConcern(WriteConcern concern) {
    return with(callOptions.with(concern));
  }

  @Override
  public AsyncDocumentCollection withTimeout(Duration timeout) {
    return with(callOptions.with(timeout));
  }

  @Override
  public AsyncDocumentCollection withServerEmbedding() {
    return new AsyncCollectionImpl(context, calls.withServerEmbedding(), callOptions);
  }

  private <T> CompletableFuture<T> run(long bytes, Function<CallScope, CompletableFuture<T>> body) {
    return context.async(callOptions.timeout(), bytes, body);
  }

  @Override
  public CompletableFuture<CollectionInfo> create(CollectionOptions options) {
    return run(0, scope -> calls.create(callOptions, options, scope));
  }

  @Override
  public CompletableFuture<CollectionInfo> createIfAbsent(CollectionOptions options) {
    return run(0, scope -> calls.createIfAbsent(callOptions, options, scope));
  }

  @Override
  public CompletableFuture<Optional<CollectionInfo>> describe() {
    return run(0, scope -> calls.describe(callOptions, scope));
  }

  @Override
  public CompletableFuture<CollectionInfo> alter(CollectionChanges changes) {
    return run(0, scope -> calls.alter(callOptions, changes, scope));
  }

  @Override
  public CompletableFuture<CollectionInfo> drop() {
    return run(0, scope -> calls.drop(callOptions, scope));
  }

  @Override
  public CompletableFuture<DocumentPage> getAll(List<String> ids) {
    return BatchSplitter.gets(ids)
        .sendAsync(
            batch -> run(0, scope -> calls.get(callOptions, batch, scope)), BatchSplitter::page);
  }

  @Override
  public CompletableFuture<Optional<Document>> get(String id) {
    return run(
        0, scope -> calls.get(callOptions, List.of(id), scope).thenApply(DocumentPage::first));
  }

  @Override
  public CompletableFuture<DeleteDocumentsResult> delete(List<String> ids) {
    return run(0, scope -> calls.delete(callOptions, ids, scope));
  }

  @Override
  public CompletableFuture<DeleteDocumentsResult> deleteWhere(Filter filter) {
    return run(0, scope -> calls.delete(callOptions, filter, scope));
  }

  @Override
  public CompletableFuture<DocumentPage> query(DocumentQuery query) {
    return run(0, scope -> calls.query(callOptions, query, scope));
  }

  @Override
  public CompletableFuture<Long> count(Filter filter) {
    return run(0, scope -> calls.count(callOptions, filter, scope));
  }

  @Override
  public CompletableFuture<ExplainedCount> explainCount(Filter filter) {
    return run(0, scope -> calls.explainCount(callOptions, filter, scope));
  }

  @Override
  public CompletableFuture<SearchResult> searchSimilar(
      String query, String text, SearchOptions options) {
    return run(
        (long) query.length() + text.length(),
        scope -> calls.searchSimilar(callOptions, query, text, options, scope));
  }

  @Override
  public CompletableFuture<SearchResult> search(float[] vector, SearchOptions options) {
    return search(vector, "", options);
  }

  @Override
  public CompletableFuture<SearchResult> search(String text, SearchOptions options) {
    return search(new float[0], text, options);
  }

  @Override
  public CompletableFuture<SearchResult> search(
      float[] vector, String text, SearchOptions options) {
    return run(
        4L * vector.length + text.length(),
        scope -> calls.search(callOptions, vector, text, DocumentCalls.request(options), scope));
  }

  private CompletableFuture<WriteDocumentsResult> put(
      List<Document> documents, @Nullable Precondition precondition) {
    PutDocuments put = DocumentCodec.put(calls.name(), documents);
    return run(put.getSerializedSize(), scope -> calls.put(callOptions, put, precondition, scope));
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> insert(List<Document> documents) {
    return put(documents, DocumentCalls.ABSENT);
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> upsert(List<Document> documents) {
    return put(documents, null);
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> replace(Document document, long version) {
    return put(List.of(document), DocumentCalls.hasVersion(version));
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> replaceIfRevision(
      Document document, long revision) {
    return put(List.of(document), DocumentCalls.hasRevision(revision));
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> updateMetadata(
      List<String> ids, Map<String, ?> set, List<String> unset) {
    var update = DocumentCodec.update(calls.name(), ids, set, unset);
    return run(update.getSerializedSize(), scope -> calls.update(callOptions, update, scope));
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> upsertAll(List<Document> documents) {
    return BatchSplitter.upserts(documents).sendAsync(this::upsert, BatchSplitter::written);
  }

  @Override
  public CompletableFuture<DeleteDocumentsResult> deleteAll(List<String> ids) {
    return BatchSplitter.deletes(ids).sendAsync(this::delete, BatchSplitter::deleted);
  }
}
