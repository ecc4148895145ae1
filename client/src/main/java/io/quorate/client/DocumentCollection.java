package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads, writes and searches the documents of one collection, by ID, metadata, vector or text.
 * Obtain an instance from {@link QuorateClient#collection}.
 *
 * <p>Instances are immutable and thread-safe. Methods that contact the cluster block until they
 * complete, and throw {@link QuorateException} if they fail or time out. For a write, {@link
 * QuorateException#outcome()} then says whether it may have been applied. Operations on documents
 * throw {@link NotFoundException} if the collection does not exist.
 *
 * <pre>{@code
 * var docs = client.collection("documents");
 * docs.create(CollectionOptions.vectors(3, DistanceMetric.COSINE));
 * docs.insert("doc1", new float[] {1, 0, 0}, Map.of("lang", "en"));
 * docs.search(new float[] {1, 0.1f, 0}, 10).hits();
 * }</pre>
 */
public interface DocumentCollection {
  /** {@return the name or alias with which this view was obtained} */
  String name();

  /** Returns a view whose reads use the given consistency level. */
  DocumentCollection withConsistency(Consistency consistency);

  /**
   * Returns a view whose reads see at least the state that the token identifies. The token combines
   * with the consistency level as in {@link Kv#withToken}.
   */
  DocumentCollection withToken(ConsistencyToken token);

  /** Returns a view whose reads use the given read preference. */
  DocumentCollection withReadPreference(ReadPreference preference);

  /** Returns a view whose writes use the given write concern. */
  DocumentCollection withWriteConcern(WriteConcern concern);

  /**
   * Returns a view whose calls use the given timeout.
   *
   * @param timeout the time limit for each call, including retries, from 1 ms to 24 days
   * @throws IllegalArgumentException if the timeout is out of range
   */
  DocumentCollection withTimeout(Duration timeout);

  /**
   * Returns a view whose inserts, upserts and replacements compute missing vectors with the
   * collection's {@linkplain CollectionOptions#embedder embedder}. The receiving node embeds the
   * text in the embedder's field before the write is replicated. If that fails, the write throws
   * {@link EmbedderFailedException} and changes nothing.
   */
  DocumentCollection withServerEmbedding();

  /** {@return an asynchronous view with the same settings} */
  AsyncDocumentCollection async();

  /**
   * Creates the collection.
   *
   * @throws PreconditionFailedException if the collection already exists
   */
  CollectionInfo create(CollectionOptions options);

  /**
   * Creates the collection unless it exists. Several clients may call this method concurrently.
   *
   * @throws PreconditionFailedException if the collection exists with a different dimension, metric
   *     or set of text fields, or lacks a requested index, embedder or non-default search setting
   */
  CollectionInfo createIfAbsent(CollectionOptions options);

  /**
   * Reads the collection's options and statistics.
   *
   * @return the description, or an empty optional if the collection does not exist
   */
  Optional<CollectionInfo> describe();

  /**
   * Changes the indexes, the embedder or the search settings of the collection atomically.
   *
   * <p>Returns without waiting for added indexes, which are built in the background and listed in
   * {@link CollectionInfo#buildingIndexes} until then. Reads and writes continue, and filters
   * return the same results with and without an index.
   *
   * @param changes at least one change; a collection may have at most 16 indexes
   * @throws NotFoundException if the collection or an index to drop does not exist
   */
  CollectionInfo alter(CollectionChanges changes);

  /**
   * Adds the indexes that the collection lacks, atomically. If it lacks none, this method only
   * reads. See {@link #alter} for details.
   *
   * @param fields the field names or dotted paths
   */
  default CollectionInfo addIndexes(List<String> fields) {
    var changes =
        CollectionChanges.NONE.withAddedIndexes(fields.stream().distinct().toArray(String[]::new));
    // A weaker read could miss a collection that was just created.
    return withConsistency(Consistency.LINEARIZABLE)
        .describe()
        .filter(info -> info.options().indexes().containsAll(fields))
        .orElseGet(() -> alter(changes));
  }

  /**
   * Deletes the collection and all of its documents. This is refused through an alias, and while
   * the collection has one.
   *
   * @return a description of the dropped collection
   * @throws NotFoundException if the collection does not exist
   */
  CollectionInfo drop();

  /**
   * Inserts new documents atomically.
   *
   * @param documents at most 1,000 documents and 2 MiB
   * @return the versions of the documents, and the acknowledgment of the write
   * @throws PreconditionFailedException if any of the documents already exists; nothing was written
   * @throws IllegalArgumentException if a document comes from a query or search that omitted its
   *     vector or metadata, which this write would erase
   */
  WriteDocumentsResult insert(List<Document> documents);

  /**
   * Inserts a new document.
   *
   * @return the document's new version, and the acknowledgment of the write
   * @throws PreconditionFailedException if a document with this ID already exists
   * @throws IllegalArgumentException if a document comes from a query or search that omitted its
   *     vector or metadata, which this write would erase
   */
  default WriteDocumentsResult insert(Document document) {
    return insert(List.of(document));
  }

  /**
   * Inserts a new document with the given ID, vector and metadata.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param vector a vector of the collection's dimension, or an empty array for none
   * @param metadata the metadata fields; see {@link Document} for the supported types
   * @return the document's new version, and the acknowledgment of the write
   * @throws PreconditionFailedException if a document with this ID already exists
   * @throws IllegalArgumentException if a metadata value cannot be converted
   */
  default WriteDocumentsResult insert(String id, float[] vector, Map<String, ?> metadata) {
    return insert(Document.of(id, vector, metadata));
  }

  /**
   * Creates or replaces documents atomically. They are written in order, so the last one with a
   * given ID wins. An empty list changes nothing.
   *
   * @param documents at most 1,000 documents and 2 MiB
   * @return the versions of the documents, and the acknowledgment of the write
   * @throws IllegalArgumentException if a document comes from a query or search that omitted its
   *     vector or metadata, which this write would erase
   */
  WriteDocumentsResult upsert(List<Document> documents);

  /**
   * Creates or replaces any number of documents, in order. The list is split into as many requests
   * as the server's limits on document count, size and work per log entry require. Each request is
   * atomic and has its own timeout.
   *
   * @return the versions of all documents, and the last request's acknowledgment
   * @throws TooLargeException if a single document exceeds a limit
   * @throws OutcomeUnknownException if a request fails after others succeeded; the message says how
   *     many documents were written, and the call is safe to retry
   */
  WriteDocumentsResult upsertAll(List<Document> documents);

  /**
   * Creates or replaces a document.
   *
   * @return the document's new version, and the acknowledgment of the write
   * @throws IllegalArgumentException if a document comes from a query or search that omitted its
   *     vector or metadata, which this write would erase
   */
  default WriteDocumentsResult upsert(Document document) {
    return upsert(List.of(document));
  }

  /**
   * Creates or replaces a document with the given ID, vector and metadata.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param vector a vector of the collection's dimension, or an empty array for none
   * @param metadata the metadata fields; see {@link Document} for the supported types
   * @return the document's new version, and the acknowledgment of the write
   * @throws IllegalArgumentException if a metadata value cannot be converted
   */
  default WriteDocumentsResult upsert(String id, float[] vector, Map<String, ?> metadata) {
    return upsert(Document.of(id, vector, metadata));
  }

  /**
   * Replaces a document if it has the given version.
   *
   * @param version the expected version, at least 1
   * @return the document's new version, and the acknowledgment of the write
   * @throws PreconditionFailedException if the document is absent or has another version
   * @throws IllegalArgumentException if the version is less than 1, or the document comes from a
   *     query or search that omitted its vector or metadata, which this write would erase
   */
  WriteDocumentsResult replace(Document document, long version);

  /**
   * Replaces a document if it has the given revision. Unlike a version, a revision is not reused
   * when the document is deleted and created again, or when the cluster is restored from a backup.
   *
   * @param revision the expected {@link Document#revision}, at least 1
   * @return the document's new version and revision, and the acknowledgment of the write
   * @throws PreconditionFailedException if the document is absent or has another revision
   * @throws IllegalArgumentException if the revision is less than 1, or the document comes from a
   *     query or search that omitted its vector or metadata, which this write would erase
   */
  WriteDocumentsResult replaceIfRevision(Document document, long revision);

  /**
   * Changes metadata fields of documents atomically, and keeps their vectors and other fields.
   * Concurrent updates of different fields do not overwrite each other.
   *
   * <p>A dotted path such as {@code author.name} changes one field of a nested map, and creates
   * missing parents. A map as a value replaces the entire field. At most 1,000 paths are allowed,
   * and none may contain another.
   *
   * @param ids at most 1,000 distinct document IDs
   * @param set the fields to add or overwrite; a null value is stored as null
   * @param unset the fields to remove; absent fields are ignored
   * @return the new versions, and the acknowledgment of the write
   * @throws NotFoundException if any of the documents does not exist; nothing was written
   * @throws InvalidArgumentException if a parent of a path to set exists but is not a map
   * @throws TooLargeException if a document or the write would exceed a limit
   * @throws IllegalArgumentException if a value cannot be converted (see {@link Document}), or a
   *     field is both set and removed
   */
  WriteDocumentsResult updateMetadata(List<String> ids, Map<String, ?> set, List<String> unset);

  /**
   * Changes metadata fields of one document. See {@link #updateMetadata(List, Map, List)} for
   * details.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param unset the names of the fields to remove; absent fields are ignored
   * @return the document's new version, and the acknowledgment of the write
   * @throws NotFoundException if the document does not exist
   */
  default WriteDocumentsResult updateMetadata(String id, Map<String, ?> set, List<String> unset) {
    return updateMetadata(List.of(id), set, unset);
  }

  /**
   * Adds or overwrites metadata fields of a document atomically. See {@link #updateMetadata(List,
   * Map, List)} for details.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param set the fields to add or overwrite; a null value is stored as null
   * @return the document's new version, and the acknowledgment of the write
   * @throws NotFoundException if the document does not exist
   * @throws IllegalArgumentException if a metadata value cannot be converted
   */
  default WriteDocumentsResult updateMetadata(String id, Map<String, ?> set) {
    return updateMetadata(id, set, List.of());
  }

  /**
   * Reads a document, including its vector.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @return the document, or an empty optional if it does not exist
   */
  Optional<Document> get(String id);

  /**
   * Reads documents with their vectors, in the order of the IDs. Absent documents are left out.
   *
   * <p>Up to 1,000 documents, 3 MiB and 300,000 metadata values are read from one snapshot. Larger
   * results are read in several requests, which may see different snapshots. The timeout applies to
   * each request, and the response header is that of the last one.
   *
   * @param ids any number of document IDs
   * @return the documents that exist
   */
  DocumentPage getAll(List<String> ids);

  /**
   * Deletes documents by ID. Absent documents are not counted, and an empty list changes nothing.
   *
   * <p>The delete is atomic if it stays within the server's limit on the work that one log entry
   * may cause. Otherwise it continues in chunks, each with its own timeout. Use a {@link
   * Transaction} to require atomicity.
   *
   * @param ids at most 1,000 document IDs; use {@link #deleteAll} for more
   * @return the number of deleted documents, and the acknowledgment of the last write
   * @throws OutcomeUnknownException if the call fails after deleting part of the data; the call is
   *     safe to retry
   */
  DeleteDocumentsResult delete(List<String> ids);

  /**
   * Deletes any number of documents, in as many requests as necessary. The call is not atomic, and
   * the timeout applies to each request.
   *
   * @return the number of deleted documents, and the acknowledgment of the last write
   * @throws OutcomeUnknownException if a request fails after others succeeded; the call is safe to
   *     retry
   */
  DeleteDocumentsResult deleteAll(List<String> ids);

  /**
   * Deletes documents by ID, as {@link #delete(List)} does.
   *
   * @param ids at most 1,000 document IDs
   */
  default DeleteDocumentsResult delete(String... ids) {
    return delete(List.of(ids));
  }

  /**
   * Deletes every document that matches a filter. The documents are deleted in atomic chunks of at
   * most 1,000.
   *
   * @param filter the documents to delete; use {@link Filter#all()} to delete every document
   * @return the number of deleted documents, and the acknowledgment of the last write
   * @throws IllegalArgumentException if empty input makes the filter match every document, as in
   *     {@code Filter.of(Map.of())} or {@code Filter.notIn("id", List.of())}, or if it contains an
   *     empty {@link Filter#hasAll}; nothing was deleted
   * @throws OutcomeUnknownException if the call fails after deleting part of the data; the call is
   *     safe to retry
   */
  DeleteDocumentsResult deleteWhere(Filter filter);

  /**
   * Starts a scan of all documents, with their vectors. Unlike the pages of a query, the whole scan
   * reads one snapshot. The timeout applies to the wait for each page.
   *
   * @return a cursor, which the caller must close or read to the end
   */
  DocumentCursor scan();

  /**
   * Reads one page of the documents that match a query.
   *
   * @return the page, with a token for the next page if there is one
   */
  DocumentPage query(DocumentQuery query);

  /**
   * Reads the first 100 documents that match a filter, ordered by ID and without their vectors.
   *
   * @return the page, with a token for the next page if there is one
   */
  default DocumentPage query(Filter filter) {
    return query(DocumentQuery.where(filter));
  }

  /**
   * Counts the documents that match a filter, in one snapshot.
   *
   * @param filter the filter; {@link Filter#all()} takes constant time, and any other filter reads
   *     the documents that no index excludes
   * @return the exact number of matching documents
   */
  long count(Filter filter);

  /**
   * Runs {@link #count(Filter)}, and reports how the node found the documents.
   *
   * @return the count and its explanation
   */
  ExplainedCount explainCount(Filter filter);

  /**
   * Finds the documents whose vectors are nearest to a query vector. The search may be approximate
   * in a large collection; see {@link SearchResult#exact}.
   *
   * @param vector the query vector, of the collection's dimension
   * @return the hits, best first
   * @throws ResultTooLargeException if the hits exceed 3 MiB; see {@link #searchAll}
   */
  SearchResult search(float[] vector, SearchOptions options);

  /**
   * Runs a vector search whose hits may exceed the 3 MiB limit of a response. If they do, this
   * method searches again for their IDs, and reads the documents and their vectors with {@link
   * #getAll}. Documents that are changed or deleted in between are left out.
   *
   * @param vector the query vector, of the collection's dimension
   * @return the hits, best first
   */
  SearchResult searchAll(float[] vector, SearchOptions options);

  /**
   * Finds the documents whose vectors are nearest to a query vector. See {@link #search(float[],
   * SearchOptions)}.
   *
   * @param limit the maximum number of hits, 1 to 1,000
   */
  default SearchResult search(float[] vector, int limit) {
    return search(vector, SearchOptions.nearest(limit));
  }

  /**
   * Finds the nearest documents among those that match a filter. See {@link #search(float[],
   * SearchOptions)}.
   *
   * @param limit the maximum number of hits, 1 to 1,000
   */
  default SearchResult search(float[] vector, int limit, Filter filter) {
    return search(vector, SearchOptions.nearest(limit).where(filter));
  }

  /**
   * Runs a full-text search over the text fields that the collection was created with. Hits are
   * ranked by BM25.
   *
   * @param text the search terms, with phrases in double quotes; at most 4,096 characters and 256
   *     terms
   * @return the hits, best first
   */
  SearchResult search(String text, SearchOptions options);

  /**
   * Runs a full-text search and returns the best documents. See {@link #search(String,
   * SearchOptions)}.
   *
   * @param limit the maximum number of hits, 1 to 1,000
   */
  default SearchResult search(String text, int limit) {
    return search(text, SearchOptions.nearest(limit));
  }

  /**
   * Runs a hybrid search, which fuses the ranks of a vector search and a full-text search. A hit
   * may come from either search or from both.
   *
   * @param vector the query vector, of the collection's dimension
   * @param text the search terms, with phrases in double quotes; at most 4,096 characters and 256
   *     terms
   * @return the hits, best first
   */
  SearchResult search(float[] vector, String text, SearchOptions options);

  /**
   * Prepares a watch on the documents of this collection, which need not exist yet. Does not
   * contact the cluster.
   *
   * @return a builder that starts the watch with this view's settings
   */
  WatchBuilder watch();

  /**
   * Finds the documents that are nearest to a query, which the collection's {@linkplain
   * CollectionOptions#embedder embedder} converts to a vector. See {@link #searchSimilar(String,
   * String, SearchOptions)}.
   */
  default SearchResult searchSimilar(String query, SearchOptions options) {
    return searchSimilar(query, "", options);
  }

  /**
   * Runs a {@linkplain #search(float[], String, SearchOptions) hybrid search} whose vector is
   * computed by the collection's embedder.
   *
   * @param query the text to embed; must not be empty
   * @param text the terms for the full-text search, or an empty string for a pure vector search
   * @return the hits, best first
   * @throws EmbedderFailedException if the embedder is unreachable or its response is invalid
   */
  SearchResult searchSimilar(String query, String text, SearchOptions options);

  /**
   * Returns a view of this collection that computes vectors from text on the client.
   *
   * @param embedder the embedder, whose vectors must have the collection's dimension
   * @param field the metadata field that stores each document's text
   */
  default TextCollection withEmbeddings(Embedder embedder, String field) {
    return new TextCollection(this, embedder, field);
  }
}
