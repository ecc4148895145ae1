package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads, writes and searches the documents of one collection without blocking. Obtain an instance
 * from {@link DocumentCollection#async()}; limits and errors are the same as for {@link
 * DocumentCollection}.
 *
 * <p>Futures complete as described for {@link AsyncKv}. Instances are immutable and thread-safe.
 */
public interface AsyncDocumentCollection {
  /** Returns a view like {@link DocumentCollection#withConsistency}. */
  AsyncDocumentCollection withConsistency(Consistency consistency);

  /** Returns a view like {@link DocumentCollection#withToken}. */
  AsyncDocumentCollection withToken(ConsistencyToken token);

  /** Returns a view like {@link DocumentCollection#withReadPreference}. */
  AsyncDocumentCollection withReadPreference(ReadPreference preference);

  /** Returns a view like {@link DocumentCollection#withWriteConcern}. */
  AsyncDocumentCollection withWriteConcern(WriteConcern concern);

  /** Returns a view like {@link DocumentCollection#withTimeout}. */
  AsyncDocumentCollection withTimeout(Duration timeout);

  /** Returns a view like {@link DocumentCollection#withServerEmbedding}. */
  AsyncDocumentCollection withServerEmbedding();

  /** Runs {@link DocumentCollection#create(CollectionOptions)} asynchronously. */
  CompletableFuture<CollectionInfo> create(CollectionOptions options);

  /** Runs {@link DocumentCollection#createIfAbsent(CollectionOptions)} asynchronously. */
  CompletableFuture<CollectionInfo> createIfAbsent(CollectionOptions options);

  /** Runs {@link DocumentCollection#describe()} asynchronously. */
  CompletableFuture<Optional<CollectionInfo>> describe();

  /** Runs {@link DocumentCollection#alter(CollectionChanges)} asynchronously. */
  CompletableFuture<CollectionInfo> alter(CollectionChanges changes);

  /** Runs {@link DocumentCollection#drop()} asynchronously. */
  CompletableFuture<CollectionInfo> drop();

  /** Runs {@link DocumentCollection#insert(List)} asynchronously. */
  CompletableFuture<WriteDocumentsResult> insert(List<Document> documents);

  /** Runs {@link DocumentCollection#insert(Document)} asynchronously. */
  default CompletableFuture<WriteDocumentsResult> insert(Document document) {
    return insert(List.of(document));
  }

  /** Runs {@link DocumentCollection#upsert(List)} asynchronously. */
  CompletableFuture<WriteDocumentsResult> upsert(List<Document> documents);

  /** Runs {@link DocumentCollection#upsertAll(List)} asynchronously. */
  CompletableFuture<WriteDocumentsResult> upsertAll(List<Document> documents);

  /** Runs {@link DocumentCollection#upsert(Document)} asynchronously. */
  default CompletableFuture<WriteDocumentsResult> upsert(Document document) {
    return upsert(List.of(document));
  }

  /** Runs {@link DocumentCollection#replace(Document, long)} asynchronously. */
  CompletableFuture<WriteDocumentsResult> replace(Document document, long version);

  /** Runs {@link DocumentCollection#replaceIfRevision} asynchronously. */
  CompletableFuture<WriteDocumentsResult> replaceIfRevision(Document document, long revision);

  /** Runs {@link DocumentCollection#updateMetadata(List, Map, List)} asynchronously. */
  CompletableFuture<WriteDocumentsResult> updateMetadata(
      List<String> ids, Map<String, ?> set, List<String> unset);

  /** Runs {@link DocumentCollection#updateMetadata(String, Map, List)} asynchronously. */
  default CompletableFuture<WriteDocumentsResult> updateMetadata(
      String id, Map<String, ?> set, List<String> unset) {
    return updateMetadata(List.of(id), set, unset);
  }

  /** Runs {@link DocumentCollection#updateMetadata(String, Map)} asynchronously. */
  default CompletableFuture<WriteDocumentsResult> updateMetadata(String id, Map<String, ?> set) {
    return updateMetadata(id, set, List.of());
  }

  /** Runs {@link DocumentCollection#get(String)} asynchronously. */
  CompletableFuture<Optional<Document>> get(String id);

  /** Runs {@link DocumentCollection#getAll(List)} asynchronously. */
  CompletableFuture<DocumentPage> getAll(List<String> ids);

  /** Runs {@link DocumentCollection#delete(List)} asynchronously. */
  CompletableFuture<DeleteDocumentsResult> delete(List<String> ids);

  /** Runs {@link DocumentCollection#deleteAll(List)} asynchronously. */
  CompletableFuture<DeleteDocumentsResult> deleteAll(List<String> ids);

  /** Runs {@link DocumentCollection#deleteWhere(Filter)} asynchronously. */
  CompletableFuture<DeleteDocumentsResult> deleteWhere(Filter filter);

  /** Runs {@link DocumentCollection#query(DocumentQuery)} asynchronously. */
  CompletableFuture<DocumentPage> query(DocumentQuery query);

  /** Runs {@link DocumentCollection#count(Filter)} asynchronously. */
  CompletableFuture<Long> count(Filter filter);

  /** Runs {@link DocumentCollection#explainCount(Filter)} asynchronously. */
  CompletableFuture<ExplainedCount> explainCount(Filter filter);

  /**
   * Runs {@link DocumentCollection#searchSimilar(String, String, SearchOptions)} asynchronously.
   */
  CompletableFuture<SearchResult> searchSimilar(String query, String text, SearchOptions options);

  /** Runs {@link DocumentCollection#search(float[], SearchOptions)} asynchronously. */
  CompletableFuture<SearchResult> search(float[] vector, SearchOptions options);

  /** Runs {@link DocumentCollection#search(String, SearchOptions)} asynchronously. */
  CompletableFuture<SearchResult> search(String text, SearchOptions options);

  /** Runs {@link DocumentCollection#search(float[], String, SearchOptions)} asynchronously. */
  CompletableFuture<SearchResult> search(float[] vector, String text, SearchOptions options);
}
