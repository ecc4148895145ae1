package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** {@link Collection} with futures, which complete as those of {@link AsyncKv} do. */
public interface AsyncCollection {
  AsyncCollection withConsistency(Consistency consistency);

  AsyncCollection withToken(Token token);

  AsyncCollection withPreference(ReadPreference preference);

  AsyncCollection withConcern(WriteConcern concern);

  AsyncCollection withTimeout(Duration timeout);

  CompletableFuture<CollectionInfo> create(CollectionOptions options);

  /** Runs {@link Collection#createIfAbsent} without blocking. */
  CompletableFuture<CollectionInfo> createIfAbsent(CollectionOptions options);

  CompletableFuture<Optional<CollectionInfo>> describe();

  CompletableFuture<CollectionInfo> drop();

  CompletableFuture<DocumentsWritten> insert(List<Document> documents);

  default CompletableFuture<DocumentsWritten> insert(Document document) {
    return insert(List.of(document));
  }

  CompletableFuture<DocumentsWritten> upsert(List<Document> documents);

  /** Writes any number of documents; see {@link Collection#upsertAll}. */
  CompletableFuture<DocumentsWritten> upsertAll(List<Document> documents);

  default CompletableFuture<DocumentsWritten> upsert(Document document) {
    return upsert(List.of(document));
  }

  CompletableFuture<DocumentsWritten> replace(Document document, long version);

  /** Runs {@link Collection#updateMetadata(String, Map, List)} without blocking. */
  CompletableFuture<DocumentsWritten> updateMetadata(
      String id, Map<String, ?> set, List<String> remove);

  /** Runs {@link Collection#updateMetadata(String, Map)} without blocking. */
  default CompletableFuture<DocumentsWritten> updateMetadata(String id, Map<String, ?> set) {
    return updateMetadata(id, set, List.of());
  }

  CompletableFuture<Optional<Document>> get(String id);

  CompletableFuture<DocumentPage> getAll(List<String> ids);

  CompletableFuture<DocumentsDeleted> delete(List<String> ids);

  /** Deletes any number of documents; see {@link Collection#deleteAll}. */
  CompletableFuture<DocumentsDeleted> deleteAll(List<String> ids);

  CompletableFuture<DocumentsDeleted> deleteWhere(Filter filter);

  CompletableFuture<DocumentPage> query(DocumentQuery query);

  CompletableFuture<SearchResult> search(float[] vector, SearchOptions options);

  CompletableFuture<SearchResult> search(String text, SearchOptions options);

  CompletableFuture<SearchResult> search(float[] vector, String text, SearchOptions options);
}
