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
  /**
   * Returns a view whose reads use the given consistency level.
   *
   * @param consistency the consistency level of reads
   * @return the new view
   */
  AsyncDocumentCollection withConsistency(Consistency consistency);

  /**
   * Returns a view whose reads see at least the state that the token identifies. The token combines
   * with the consistency level as in {@link Kv#withToken}.
   *
   * @param token a token from an earlier write or read
   * @return the new view
   */
  AsyncDocumentCollection withToken(ConsistencyToken token);

  /**
   * Returns a view whose reads use the given read preference.
   *
   * @param preference the policy that selects the node for each read
   * @return the new view
   */
  AsyncDocumentCollection withReadPreference(ReadPreference preference);

  /**
   * Returns a view whose writes use the given write concern.
   *
   * @param concern the condition that a write must meet before it is acknowledged
   * @return the new view
   */
  AsyncDocumentCollection withWriteConcern(WriteConcern concern);

  /**
   * Returns a view whose calls use the given timeout.
   *
   * @param timeout the time limit for each call, including retries; must be positive
   * @return the new view
   * @throws IllegalArgumentException if the timeout is zero or negative
   */
  AsyncDocumentCollection withTimeout(Duration timeout);

  /**
   * Returns a view whose writes compute missing vectors with the collection's embedder, as
   * described for {@link DocumentCollection#withServerEmbedding}.
   *
   * @return the new view
   */
  AsyncDocumentCollection withServerEmbedding();

  /**
   * Creates the collection. This is the asynchronous form of {@link
   * DocumentCollection#create(CollectionOptions)}.
   *
   * @param options the dimension, the metric, the indexes, the text fields and the embedder
   * @return a future that completes with the new collection
   */
  CompletableFuture<CollectionInfo> create(CollectionOptions options);

  /**
   * Creates the collection unless it exists. This is the asynchronous form of {@link
   * DocumentCollection#createIfAbsent(CollectionOptions)}.
   *
   * @param options the dimension, the metric, the indexes, the text fields and the embedder
   * @return a future that completes with the new or existing collection
   */
  CompletableFuture<CollectionInfo> createIfAbsent(CollectionOptions options);

  /**
   * Reads the collection's options and statistics. This is the asynchronous form of {@link
   * DocumentCollection#describe()}.
   *
   * @return a future that completes with the description, or an empty optional if the collection
   *     does not exist
   */
  CompletableFuture<Optional<CollectionInfo>> describe();

  /**
   * Changes the indexes or the embedder of the collection. This is the asynchronous form of {@link
   * DocumentCollection#alter(CollectionChanges)}.
   *
   * @param changes at least one change; a collection may have at most 16 indexes
   * @return a future that completes with the altered collection
   */
  CompletableFuture<CollectionInfo> alter(CollectionChanges changes);

  /**
   * Deletes the collection and all of its documents. This is the asynchronous form of {@link
   * DocumentCollection#drop()}.
   *
   * @return a future that completes with a description of the dropped collection
   */
  CompletableFuture<CollectionInfo> drop();

  /**
   * Inserts new documents atomically. This is the asynchronous form of {@link
   * DocumentCollection#insert(List)}.
   *
   * @param documents at most 1,000 documents and 2 MiB
   * @return a future that completes with the versions of the documents, and the acknowledgment of
   *     the write
   */
  CompletableFuture<WriteDocumentsResult> insert(List<Document> documents);

  /**
   * Inserts a new document. This is the asynchronous form of {@link
   * DocumentCollection#insert(Document)}.
   *
   * @param document the document to write
   * @return a future that completes with the document's new version, and the acknowledgment of the
   *     write
   */
  default CompletableFuture<WriteDocumentsResult> insert(Document document) {
    return insert(List.of(document));
  }

  /**
   * Creates or replaces documents atomically. This is the asynchronous form of {@link
   * DocumentCollection#upsert(List)}.
   *
   * @param documents at most 1,000 documents and 2 MiB
   * @return a future that completes with the versions of the documents, and the acknowledgment of
   *     the write
   */
  CompletableFuture<WriteDocumentsResult> upsert(List<Document> documents);

  /**
   * Creates or replaces any number of documents, in order. This is the asynchronous form of {@link
   * DocumentCollection#upsertAll(List)}.
   *
   * @param documents the documents to write
   * @return a future that completes with the versions of all documents, and the last request's
   *     acknowledgment
   */
  CompletableFuture<WriteDocumentsResult> upsertAll(List<Document> documents);

  /**
   * Creates or replaces a document. This is the asynchronous form of {@link
   * DocumentCollection#upsert(Document)}.
   *
   * @param document the document to write
   * @return a future that completes with the document's new version, and the acknowledgment of the
   *     write
   */
  default CompletableFuture<WriteDocumentsResult> upsert(Document document) {
    return upsert(List.of(document));
  }

  /**
   * Replaces a document if it has the given version. This is the asynchronous form of {@link
   * DocumentCollection#replace(Document, long)}.
   *
   * @param document the document to write
   * @param version the expected version, at least 1
   * @return a future that completes with the document's new version, and the acknowledgment of the
   *     write
   */
  CompletableFuture<WriteDocumentsResult> replace(Document document, long version);

  /**
   * Replaces a document if it has the given revision. This is the asynchronous form of {@link
   * DocumentCollection#replaceIfRevision}.
   *
   * @param document the document to write
   * @param revision the expected {@link Document#revision}, at least 1
   * @return a future that completes with the document's new version and revision, and the
   *     acknowledgment of the write
   */
  CompletableFuture<WriteDocumentsResult> replaceIfRevision(Document document, long revision);

  /**
   * Changes metadata fields of documents atomically. This is the asynchronous form of {@link
   * DocumentCollection#updateMetadata(List, Map, List)}.
   *
   * @param ids at most 1,000 distinct document IDs
   * @param set the fields to add or overwrite; a null value is stored as null
   * @param remove the fields to remove; absent fields are ignored
   * @return a future that completes with the new versions, and the acknowledgment of the write
   */
  CompletableFuture<WriteDocumentsResult> updateMetadata(
      List<String> ids, Map<String, ?> set, List<String> remove);

  /**
   * Changes metadata fields of a document atomically, and keeps its vector and its other fields.
   * This is the asynchronous form of {@link DocumentCollection#updateMetadata(String, Map, List)}.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param set the fields to add or overwrite; a null value is stored as null
   * @param remove the names of the fields to remove; absent fields are ignored
   * @return a future that completes with the document's new version, and the acknowledgment of the
   *     write
   */
  default CompletableFuture<WriteDocumentsResult> updateMetadata(
      String id, Map<String, ?> set, List<String> remove) {
    return updateMetadata(List.of(id), set, remove);
  }

  /**
   * Adds or overwrites metadata fields of a document atomically. This is the asynchronous form of
   * {@link DocumentCollection#updateMetadata(String, Map)}.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param set the fields to add or overwrite; a null value is stored as null
   * @return a future that completes with the document's new version, and the acknowledgment of the
   *     write
   */
  default CompletableFuture<WriteDocumentsResult> updateMetadata(String id, Map<String, ?> set) {
    return updateMetadata(id, set, List.of());
  }

  /**
   * Reads a document, including its vector. This is the asynchronous form of {@link
   * DocumentCollection#get(String)}.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @return a future that completes with the document, or an empty optional if it does not exist
   */
  CompletableFuture<Optional<Document>> get(String id);

  /**
   * Reads documents with their vectors, in the order of the IDs. This is the asynchronous form of
   * {@link DocumentCollection#getAll(List)}.
   *
   * @param ids any number of document IDs
   * @return a future that completes with the documents that exist
   */
  CompletableFuture<DocumentPage> getAll(List<String> ids);

  /**
   * Deletes documents by ID. This is the asynchronous form of {@link
   * DocumentCollection#delete(List)}.
   *
   * @param ids at most 1,000 document IDs; use {@link #deleteAll} for more
   * @return a future that completes with the number of deleted documents, and the acknowledgment of
   *     the call's final write request
   */
  CompletableFuture<DeleteDocumentsResult> delete(List<String> ids);

  /**
   * Deletes any number of documents, in as many requests as necessary. This is the asynchronous
   * form of {@link DocumentCollection#deleteAll(List)}.
   *
   * @param ids any number of document IDs
   * @return a future that completes with the number of deleted documents, and the acknowledgment of
   *     the call's final write request
   */
  CompletableFuture<DeleteDocumentsResult> deleteAll(List<String> ids);

  /**
   * Deletes every document that matches a filter. This is the asynchronous form of {@link
   * DocumentCollection#deleteWhere(Filter)}.
   *
   * @param filter the documents to delete; use {@link Filter#all()} to delete every document
   * @return a future that completes with the number of deleted documents, and the acknowledgment of
   *     the call's final write request
   */
  CompletableFuture<DeleteDocumentsResult> deleteWhere(Filter filter);

  /**
   * Reads one page of the documents that match a query. This is the asynchronous form of {@link
   * DocumentCollection#query(DocumentQuery)}.
   *
   * @param query the filter, the sort order, the page size and the page token
   * @return a future that completes with the page, with a token for the next page if there is one
   */
  CompletableFuture<DocumentPage> query(DocumentQuery query);

  /**
   * Counts the documents that match a filter. This is the asynchronous form of {@link
   * DocumentCollection#count(Filter)}.
   *
   * @param filter the filter that documents must match
   * @return a future that completes with the exact number of matching documents
   */
  CompletableFuture<Long> count(Filter filter);

  /**
   * Searches with a vector that the collection's embedder computes. This is the asynchronous form
   * of {@link DocumentCollection#searchSimilar(String, String, SearchOptions)}.
   *
   * @param query the text to embed; must not be empty
   * @param text the terms for the full-text search, or an empty string for a pure vector search
   * @param options the number of hits, the filter and the other search options
   * @return a future that completes with the hits, best first
   */
  CompletableFuture<SearchResult> searchSimilar(String query, String text, SearchOptions options);

  /**
   * Finds the documents whose vectors are nearest to a query vector. This is the asynchronous form
   * of {@link DocumentCollection#search(float[], SearchOptions)}.
   *
   * @param vector the query vector, of the collection's dimension
   * @param options the number of hits, the filter and the other search options
   * @return a future that completes with the hits, best first
   */
  CompletableFuture<SearchResult> search(float[] vector, SearchOptions options);

  /**
   * Runs a full-text search over the text fields that the collection was created with. This is the
   * asynchronous form of {@link DocumentCollection#search(String, SearchOptions)}.
   *
   * @param text the search terms, with phrases in double quotes; at most 4,096 characters and 256
   *     terms
   * @param options the number of hits, the filter and the other search options
   * @return a future that completes with the hits, best first
   */
  CompletableFuture<SearchResult> search(String text, SearchOptions options);

  /**
   * Runs a hybrid search, which fuses the ranks of a vector search and a full-text search. This is
   * the asynchronous form of {@link DocumentCollection#search(float[], String, SearchOptions)}.
   *
   * @param vector the query vector, of the collection's dimension
   * @param text the search terms, with phrases in double quotes; at most 4,096 characters and 256
   *     terms
   * @param options the number of hits, the filter and the other search options
   * @return a future that completes with the hits, best first
   */
  CompletableFuture<SearchResult> search(float[] vector, String text, SearchOptions options);
}
