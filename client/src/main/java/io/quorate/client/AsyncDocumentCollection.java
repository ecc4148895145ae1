package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** {@link DocumentCollection} with futures, which complete as those of {@link AsyncKv} do. */
public interface AsyncDocumentCollection {
  AsyncDocumentCollection withConsistency(Consistency consistency);

  AsyncDocumentCollection withToken(ConsistencyToken token);

  AsyncDocumentCollection withPreference(ReadPreference preference);

  AsyncDocumentCollection withConcern(WriteConcern concern);

  AsyncDocumentCollection withTimeout(Duration timeout);

  CompletableFuture<CollectionInfo> create(CollectionOptions options);

  /** Runs {@link DocumentCollection#createIfAbsent} without blocking. */
  CompletableFuture<CollectionInfo> createIfAbsent(CollectionOptions options);

  CompletableFuture<Optional<CollectionInfo>> describe();

  CompletableFuture<CollectionInfo> drop();

  CompletableFuture<WriteDocumentsResult> insert(List<Document> documents);

  default CompletableFuture<WriteDocumentsResult> insert(Document document) {
    return insert(List.of(document));
  }

  CompletableFuture<WriteDocumentsResult> upsert(List<Document> documents);

  /** Writes any number of documents; see {@link DocumentCollection#upsertAll}. */
  CompletableFuture<WriteDocumentsResult> upsertAll(List<Document> documents);

  default CompletableFuture<WriteDocumentsResult> upsert(Document document) {
    return upsert(List.of(document));
  }

  CompletableFuture<WriteDocumentsResult> replace(Document document, long version);

  /** Runs {@link DocumentCollection#updateMetadata(String, Map, List)} without blocking. */
  CompletableFuture<WriteDocumentsResult> updateMetadata(
      String id, Map<String, ?> set, List<String> remove);

  /** Runs {@link DocumentCollection#updateMetadata(String, Map)} without blocking. */
  default CompletableFuture<WriteDocumentsResult> updateMetadata(String id, Map<String, ?> set) {
    return updateMetadata(id, set, List.of());
  }

  CompletableFuture<Optional<Document>> get(String id);

  CompletableFuture<DocumentPage> getAll(List<String> ids);

  CompletableFuture<DeleteDocumentsResult> delete(List<String> ids);

  /** Deletes any number of documents; see {@link DocumentCollection#deleteAll}. */
  CompletableFuture<DeleteDocumentsResult> deleteAll(List<String> ids);

  CompletableFuture<DeleteDocumentsResult> deleteWhere(Filter filter);

  CompletableFuture<DocumentPage> query(DocumentQuery query);

  CompletableFuture<SearchResult> search(float[] vector, SearchOptions options);

  CompletableFuture<SearchResult> search(String text, SearchOptions options);

  CompletableFuture<SearchResult> search(float[] vector, String text, SearchOptions options);
}
