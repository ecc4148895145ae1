package io.quorate.client.internal;

import io.quorate.client.AsyncDocumentCollection;
import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.DeleteDocumentsResult;
import io.quorate.client.Document;
import io.quorate.client.DocumentPage;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Filter;
import io.quorate.client.Precondition;
import io.quorate.client.ReadPreference;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteDocumentsResult;
import io.quorate.proto.v1.PutDocuments;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** {@link DocumentCalls} for users who do not wait. */
record AsyncCollectionImpl(ClientContext core, DocumentCalls calls, CallOptions view)
    implements AsyncDocumentCollection {

  private AsyncDocumentCollection with(CallOptions changed) {
    return new AsyncCollectionImpl(core, calls, changed);
  }

  @Override
  public AsyncDocumentCollection withConsistency(Consistency consistency) {
    return with(view.with(consistency));
  }

  @Override
  public AsyncDocumentCollection withToken(ConsistencyToken token) {
    return with(view.seeing(token));
  }

  @Override
  public AsyncDocumentCollection withPreference(ReadPreference preference) {
    return with(view.with(preference));
  }

  @Override
  public AsyncDocumentCollection withConcern(WriteConcern concern) {
    return with(view.with(concern));
  }

  @Override
  public AsyncDocumentCollection withTimeout(Duration timeout) {
    return with(view.with(timeout));
  }

  private <T> CompletableFuture<T> run(long bytes, Function<CallScope, CompletableFuture<T>> body) {
    return core.async(view.timeout(), bytes, body);
  }

  @Override
  public CompletableFuture<CollectionInfo> create(CollectionOptions options) {
    return run(0, scope -> calls.create(view, options, scope));
  }

  @Override
  public CompletableFuture<CollectionInfo> createIfAbsent(CollectionOptions options) {
    return run(0, scope -> calls.createIfAbsent(view, options, scope));
  }

  @Override
  public CompletableFuture<Optional<CollectionInfo>> describe() {
    return run(0, scope -> calls.describe(view, scope));
  }

  @Override
  public CompletableFuture<CollectionInfo> drop() {
    return run(0, scope -> calls.drop(view, scope));
  }

  @Override
  public CompletableFuture<DocumentPage> getAll(List<String> ids) {
    return Batches.gets(ids)
        .sendAsync(batch -> run(0, scope -> calls.get(view, batch, scope)))
        .thenApply(Batches::page);
  }

  @Override
  public CompletableFuture<Optional<Document>> get(String id) {
    return run(0, scope -> calls.get(view, List.of(id), scope).thenApply(DocumentPage::first));
  }

  @Override
  public CompletableFuture<DeleteDocumentsResult> delete(List<String> ids) {
    return run(0, scope -> calls.delete(view, ids, scope));
  }

  @Override
  public CompletableFuture<DeleteDocumentsResult> deleteWhere(Filter filter) {
    return run(0, scope -> calls.delete(view, filter, scope));
  }

  @Override
  public CompletableFuture<DocumentPage> query(DocumentQuery query) {
    return run(0, scope -> calls.query(view, query, scope));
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
        scope -> calls.search(view, vector, text, options, scope));
  }

  private CompletableFuture<WriteDocumentsResult> put(
      List<Document> documents, Precondition precondition) {
    PutDocuments put = DocumentCodec.put(calls.name(), documents);
    return run(put.getSerializedSize(), scope -> calls.put(view, put, precondition, scope));
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> insert(List<Document> documents) {
    return put(documents, new Precondition(true, 0, 0));
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> upsert(List<Document> documents) {
    return put(documents, Precondition.NONE);
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> replace(Document document, long version) {
    return put(List.of(document), DocumentCalls.hasVersion(version));
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> updateMetadata(
      String id, Map<String, ?> set, List<String> remove) {
    return run(0, scope -> calls.updateMetadata(view, id, set, remove, scope));
  }

  @Override
  public CompletableFuture<WriteDocumentsResult> upsertAll(List<Document> documents) {
    return Batches.upserts(documents).sendAsync(this::upsert).thenApply(Batches::written);
  }

  @Override
  public CompletableFuture<DeleteDocumentsResult> deleteAll(List<String> ids) {
    return Batches.deletes(ids).sendAsync(this::delete).thenApply(Batches::deleted);
  }
}
