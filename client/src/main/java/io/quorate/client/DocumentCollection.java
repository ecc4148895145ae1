package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Documents under one name, found by id, metadata and vector. An immutable view, for all threads;
 * every method blocks until done and throws {@link QuorateException}: {@link NotFoundException}
 * when there is no such collection.
 *
 * <pre>{@code
 * var docs = client.collection("documents");
 * docs.create(CollectionOptions.vectors(3, Metric.COSINE));
 * docs.insert("doc1", new float[] {1, 0, 0}, Map.of("lang", "en"));
 * docs.search(new float[] {1, 0.1f, 0}, 10).hits();
 * }</pre>
 */
public interface DocumentCollection {
  String name();

  /** The same view with another consistency of its reads. */
  DocumentCollection withConsistency(Consistency consistency);

  /** See {@link Kv#withToken}. */
  DocumentCollection withToken(ConsistencyToken token);

  DocumentCollection withPreference(ReadPreference preference);

  DocumentCollection withConcern(WriteConcern concern);

  /** Bounds each call, its retries included. */
  DocumentCollection withTimeout(Duration timeout);

  AsyncDocumentCollection async();

  /** {@link PreconditionFailedException} when it exists already. */
  CollectionInfo create(CollectionOptions options);

  /**
   * Creates the collection unless it exists. Several clients may call this concurrently.
   *
   * @return the new or existing collection
   * @throws PreconditionFailedException if the collection exists with a different dimension,
   *     metric, set of indexes or set of text fields
   */
  CollectionInfo createIfAbsent(CollectionOptions options);

  /** Empty when there is no such collection. */
  Optional<CollectionInfo> describe();

  /** Deletes it with all its documents; answers what it was. */
  CollectionInfo drop();

  /**
   * Writes new documents, all or none: {@link PreconditionFailedException} when one of them exists.
   */
  WriteDocumentsResult insert(List<Document> documents);

  default WriteDocumentsResult insert(Document document) {
    return insert(List.of(document));
  }

  default WriteDocumentsResult insert(String id, float[] vector, Map<String, ?> metadata) {
    return insert(Document.of(id, vector, metadata));
  }

  /**
   * Creates or replaces documents atomically. They are written in order, so the last one with a
   * given ID wins. An empty list changes nothing.
   *
   * @param documents at most 1,000 documents and 2 MiB
   * @throws IllegalArgumentException if a document was read without its vector or metadata
   */
  WriteDocumentsResult upsert(List<Document> documents);

  /**
   * Creates or replaces any number of documents, in order. The list is split by count, by size and
   * by the work limit of a log entry. Each request is atomic and has its own timeout.
   *
   * @return the versions of all documents, and the last request's acknowledgment
   * @throws TooLargeException if a single document exceeds a limit
   * @throws OutcomeUnknownException if a request fails after others succeeded; the message says how
   *     many documents were written, and the call may be repeated
   */
  WriteDocumentsResult upsertAll(List<Document> documents);

  default WriteDocumentsResult upsert(Document document) {
    return upsert(List.of(document));
  }

  default WriteDocumentsResult upsert(String id, float[] vector, Map<String, ?> metadata) {
    return upsert(Document.of(id, vector, metadata));
  }

  /**
   * Replaces a document if it has the given version.
   *
   * @param version the expected version, at least 1
   * @throws PreconditionFailedException if the document is absent or has another version
   * @throws IllegalArgumentException if the document was read without its vector or metadata
   */
  WriteDocumentsResult replace(Document document, long version);

  /**
   * Changes metadata fields of a document atomically, and keeps its vector and its other fields.
   *
   * <p>Reads the document and writes it back with a version check. If another write comes in
   * between, both steps are retried until the timeout expires, so no concurrent change is lost.
   *
   * @param set fields to add or overwrite; a null value is stored as null
   * @param remove names of fields to remove; absent fields are ignored
   * @throws NotFoundException if the document does not exist
   * @throws IllegalArgumentException if a value cannot be converted (see {@link Document}), or a
   *     field is both set and removed
   */
  WriteDocumentsResult updateMetadata(String id, Map<String, ?> set, List<String> remove);

  /** Adds or overwrites metadata fields; see {@link #updateMetadata(String, Map, List)}. */
  default WriteDocumentsResult updateMetadata(String id, Map<String, ?> set) {
    return updateMetadata(id, set, List.of());
  }

  /** With its vector. */
  Optional<Document> get(String id);

  /**
   * Reads documents with their vectors, in the order of the IDs. Absent documents are left out.
   *
   * <p>Up to 1,000 documents, 3 MiB and 300,000 metadata values are read from one snapshot. More
   * are read in several requests, which may see different snapshots; the timeout applies to each,
   * and the evidence is that of the last.
   */
  DocumentPage getAll(List<String> ids);

  /**
   * Deletes documents. Absent documents are not counted, and an empty list changes nothing.
   *
   * <p>The delete is atomic if it fits the work limit of one log entry. Otherwise it continues in
   * chunks, each with its own timeout. Use a {@link Transaction} to require atomicity.
   *
   * @param ids at most 1,000; see {@link #deleteAll} for more
   * @throws OutcomeUnknownException if a chunk fails after others were deleted; repeat the call
   */
  DeleteDocumentsResult delete(List<String> ids);

  /**
   * Deletes any number of documents, in as many requests as necessary. Not atomic; the timeout
   * applies to each request.
   *
   * @throws OutcomeUnknownException if a request fails after others succeeded; repeat the call
   */
  DeleteDocumentsResult deleteAll(List<String> ids);

  default DeleteDocumentsResult delete(String... ids) {
    return delete(List.of(ids));
  }

  /**
   * Deletes every document that matches, at most 1,000 atomically at a time. When some were deleted
   * before a failure the outcome is UNKNOWN, and the call may be repeated.
   *
   * @param filter {@link Filter#all()} to delete every document
   * @throws IllegalArgumentException if empty input makes the filter match every document, as in
   *     {@code Filter.of(Map.of())} or {@code Filter.notIn("id", List.of())}, or if it contains an
   *     empty {@link Filter#hasAll}; nothing was deleted
   */
  DeleteDocumentsResult deleteWhere(Filter filter);

  DocumentPage query(DocumentQuery query);

  /** The first 100 that match, by id. */
  default DocumentPage query(Filter filter) {
    return query(DocumentQuery.where(filter));
  }

  SearchResult search(float[] vector, SearchOptions options);

  default SearchResult search(float[] vector, int k) {
    return search(vector, SearchOptions.nearest(k));
  }

  default SearchResult search(float[] vector, int k, Filter filter) {
    return search(vector, SearchOptions.nearest(k).where(filter));
  }

  /**
   * Documents with these words, and with phrases in quotes, in the text fields that the collection
   * was created with.
   */
  SearchResult search(String text, SearchOptions options);

  default SearchResult search(String text, int k) {
    return search(text, SearchOptions.nearest(k));
  }

  /** Documents that are near, have the words, or both: their ranks in the two lists are joined. */
  SearchResult search(float[] vector, String text, SearchOptions options);

  /**
   * The same collection, with vectors that are made of texts.
   *
   * @param field metadata field in which the texts are kept
   */
  default TextCollection withTexts(Embedder embedder, String field) {
    return new TextCollection(this, embedder, field);
  }
}
