package io.quorate.client.internal;

import io.quorate.client.AsyncDocumentCollection;
import io.quorate.client.CollectionChanges;
import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.DeleteDocumentsResult;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentCursor;
import io.quorate.client.DocumentPage;
import io.quorate.client.DocumentQuery;
import io.quorate.client.ExplainedCount;
import io.quorate.client.Filter;
import io.quorate.client.ReadPreference;
import io.quorate.client.ResultTooLargeException;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.WatchBuilder;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteDocumentsResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.WatchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements the blocking collection API on top of {@link DocumentCalls}. Thread-safe. */
record CollectionImpl(ClientContext context, DocumentCalls calls, CallOptions callOptions)
    implements DocumentCollection {

  private DocumentCollection with(CallOptions newOptions) {
    return new CollectionImpl(context, calls, newOptions);
  }

  @Override
  public String name() {
    return calls.name();
  }

  @Override
  public AsyncDocumentCollection async() {
    return new AsyncCollectionImpl(context, calls, callOptions);
  }

  @Override
  public DocumentCollection withConsistency(Consistency consistency) {
    return with(callOptions.with(consistency));
  }

  @Override
  public DocumentCollection withToken(ConsistencyToken token) {
    return with(callOptions.withToken(token));
  }

  @Override
  public DocumentCollection withReadPreference(ReadPreference preference) {
    return with(callOptions.with(preference));
  }

  @Override
  public DocumentCollection withWriteConcern(WriteConcern concern) {
    return with(callOptions.with(concern));
  }

  @Override
  public DocumentCollection withTimeout(Duration timeout) {
    return with(callOptions.with(timeout));
  }

  @Override
  public WatchBuilder watch() {
    return new WatchBuilderImpl(
        context, callOptions, WatchRequest.newBuilder().setCollection(calls.name()));
  }

  @Override
  public DocumentCollection withServerEmbedding() {
    return new CollectionImpl(context, calls.withServerEmbedding(), callOptions);
  }

  private <T> T run(long bytes, Function<CallScope, CompletableFuture<T>> body) {
    return context.block(callOptions.timeout(), bytes, body);
  }

  @Override
  public CollectionInfo create(CollectionOptions options) {
    return run(0, scope -> calls.create(callOptions, options, scope));
  }

  @Override
  public CollectionInfo createIfAbsent(CollectionOptions options) {
    return run(0, scope -> calls.createIfAbsent(callOptions, options, scope));
  }

  @Override
  public Optional<CollectionInfo> describe() {
    return run(0, scope -> calls.describe(callOptions, scope));
  }

  @Override
  public CollectionInfo alter(CollectionChanges changes) {
    return run(0, scope -> calls.alter(callOptions, changes, scope));
  }

  @Override
  public CollectionInfo drop() {
    return run(0, scope -> calls.drop(callOptions, scope));
  }

  @Override
  public DocumentPage getAll(List<String> ids) {
    return BatchSplitter.page(
        BatchSplitter.gets(ids)
            .send(batch -> run(0, scope -> calls.get(callOptions, batch, scope))));
  }

  @Override
  public Optional<Document> get(String id) {
    return run(
        0, scope -> calls.get(callOptions, List.of(id), scope).thenApply(DocumentPage::first));
  }

  @Override
  public DeleteDocumentsResult delete(List<String> ids) {
    return run(0, scope -> calls.delete(callOptions, ids, scope));
  }

  @Override
  public DeleteDocumentsResult deleteWhere(Filter filter) {
    return run(0, scope -> calls.delete(callOptions, filter, scope));
  }

  @Override
  public DocumentCursor scan() {
    return new ScanCursorImpl.Documents(context, calls.kv(), callOptions, calls.name());
  }

  @Override
  public DocumentPage query(DocumentQuery query) {
    return run(0, scope -> calls.query(callOptions, query, scope));
  }

  @Override
  public long count(Filter filter) {
    return run(0, scope -> calls.count(callOptions, filter, scope));
  }

  @Override
  public ExplainedCount explainCount(Filter filter) {
    return run(0, scope -> calls.explainCount(callOptions, filter, scope));
  }

  @Override
  public SearchResult searchSimilar(String query, String text, SearchOptions options) {
    return run(
        (long) query.length() + text.length(),
        scope -> calls.searchSimilar(callOptions, query, text, options, scope));
  }

  @Override
  public SearchResult searchAll(float[] vector, SearchOptions options) {
    try {
      return search(vector, options);
    } catch (ResultTooLargeException e) {
      var idsOnly = DocumentCalls.request(options).setVectors(false).setIdsOnly(true);
      return withDocuments(
          run(4L * vector.length, scope -> calls.search(callOptions, vector, "", idsOnly, scope)));
    }
  }

  /** Reads the documents of an IDs-only result, and drops the hits that are out of date. */
  private SearchResult withDocuments(SearchResult ids) {
    var documents = new HashMap<String, Document>();
    getAll(ids.hits().stream().map(hit -> hit.document().id()).toList())
        .documents()
        .forEach(document -> documents.put(document.id(), document));
    var hits = new ArrayList<SearchResult.Hit>();
    for (var hit : ids.hits()) {
      var document = documents.get(hit.document().id());
      if (document != null && document.revision() == hit.document().revision()) {
        hits.add(new Results.Hit(document, hit.score(), hit.distance(), List.of()));
      }
    }
    return new Results.SearchResult(
        List.copyOf(hits),
        ids.exact() && hits.size() == ids.hits().size(),
        ids.explanation(),
        ids.header());
  }

  @Override
  public SearchResult search(float[] vector, SearchOptions options) {
    return search(vector, "", options);
  }

  @Override
  public SearchResult search(String text, SearchOptions options) {
    return search(new float[0], text, options);
  }

  @Override
  public SearchResult search(float[] vector, String text, SearchOptions options) {
    return run(
        4L * vector.length + text.length(),
        scope -> calls.search(callOptions, vector, text, DocumentCalls.request(options), scope));
  }

  private WriteDocumentsResult put(List<Document> documents, @Nullable Precondition precondition) {
    PutDocuments put = DocumentCodec.put(calls.name(), documents);
    return run(put.getSerializedSize(), scope -> calls.put(callOptions, put, precondition, scope));
  }

  @Override
  public WriteDocumentsResult insert(List<Document> documents) {
    return put(documents, DocumentCalls.ABSENT);
  }

  @Override
  public WriteDocumentsResult upsert(List<Document> documents) {
    return put(documents, null);
  }

  @Override
  public WriteDocumentsResult replace(Document document, long version) {
    return put(List.of(document), DocumentCalls.hasVersion(version));
  }

  @Override
  public WriteDocumentsResult replaceIfRevision(Document document, long revision) {
    return put(List.of(document), DocumentCalls.hasRevision(revision));
  }

  @Override
  public WriteDocumentsResult updateMetadata(
      List<String> ids, Map<String, ?> set, List<String> unset) {
    var update = DocumentCodec.update(calls.name(), ids, set, unset);
    return run(update.getSerializedSize(), scope -> calls.update(callOptions, update, scope));
  }

  @Override
  public WriteDocumentsResult upsertAll(List<Document> documents) {
    return BatchSplitter.written(BatchSplitter.upserts(documents).send(this::upsert));
  }

  @Override
  public DeleteDocumentsResult deleteAll(List<String> ids) {
    return BatchSplitter.deleted(BatchSplitter.deletes(ids).send(this::delete));
  }
}
