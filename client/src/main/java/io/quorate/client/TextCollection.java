package io.quorate.client;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Stores texts as documents and searches them by similarity, using an {@link Embedder} to compute
 * the vectors. Obtain an instance from {@link DocumentCollection#withEmbeddings}.
 *
 * <p>Instances are immutable and thread-safe. Every method blocks, fails as those of {@link
 * DocumentCollection} do, and propagates any exception that the embedder throws.
 *
 * <pre>{@code
 * var collection = client.collection("notes");
 * collection.createIfAbsent(CollectionOptions.vectors(256, DistanceMetric.COSINE));
 * TextCollection notes = collection.withEmbeddings(Embedder.hashing(256), "text");
 * notes.insert("Connections are pooled.");
 * SearchResult result = notes.search("connection pool", 10);
 * }</pre>
 */
public final class TextCollection {
  private final DocumentCollection collection;
  private final Embedder embedder;
  private final String field;

  TextCollection(DocumentCollection collection, Embedder embedder, String field) {
    this.collection = collection;
    this.embedder = embedder;
    this.field = field;
  }

  /** Inserts a text as a new document with a random UUID as its ID. */
  public String insert(String text) {
    var id = UUID.randomUUID().toString();
    insert(id, text, Map.of());
    return id;
  }

  /**
   * Inserts a text as a new document.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param metadata additional metadata fields; see {@link Document} for the supported types
   * @return the document's new version, and the acknowledgment of the write
   * @throws PreconditionFailedException if a document with this ID already exists
   */
  public WriteDocumentsResult insert(String id, String text, Map<String, ?> metadata) {
    return collection.insert(document(id, text, metadata));
  }

  /**
   * Creates or replaces a document with the given text.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param metadata additional metadata fields; see {@link Document} for the supported types
   * @return the document's new version, and the acknowledgment of the write
   */
  public WriteDocumentsResult upsert(String id, String text, Map<String, ?> metadata) {
    return collection.upsert(document(id, text, metadata));
  }

  private Document document(String id, String text, Map<String, ?> metadata) {
    return embed(List.of(Document.of(id, new float[0], metadata).with(field, text))).get(0);
  }

  private List<Document> embed(List<Document> documents) {
    var texts = documents.stream().map(this::text).toList();
    List<float[]> vectors = texts.isEmpty() ? List.of() : embedder.embed(texts);
    if (vectors.size() != texts.size() || vectors.stream().anyMatch(vector -> vector.length == 0)) {
      throw new IllegalStateException(
          "the embedder did not return exactly one non-empty vector for each of %d texts"
              .formatted(texts.size()));
    }
    return IntStream.range(0, texts.size())
        .mapToObj(i -> documents.get(i).withVector(vectors.get(i)))
        .toList();
  }

  private String text(Document document) {
    if (document.get(field) instanceof String text) {
      return text;
    }
    throw new IllegalArgumentException(
        "document \"%s\" has no string in field \"%s\"".formatted(document.id(), field));
  }

  /**
   * Finds the documents whose vectors are nearest to the vector of a query text.
   *
   * @return the hits, best first
   */
  public SearchResult search(String query, SearchOptions options) {
    return collection.search(embedder.embed(query), options);
  }

  /**
   * Finds the documents whose vectors are nearest to the vector of a query text.
   *
   * @param limit the maximum number of hits, 1 to 1,000
   * @return the hits, best first
   */
  public SearchResult search(String query, int limit) {
    return search(query, SearchOptions.nearest(limit));
  }

  /**
   * Runs a hybrid search, which combines vector similarity with full-text search so that documents
   * containing the query's terms rank higher. The field that stores the texts must be one of the
   * collection's text fields.
   *
   * @return the hits, best first
   */
  public SearchResult hybridSearch(String text, SearchOptions options) {
    return collection.search(embedder.embed(text), text, options.withTextFields(field));
  }

  /**
   * Inserts texts without other metadata, as {@link #insertAll(List)} does.
   *
   * @param textsById at most 1,000 texts, by document ID
   * @return the versions of the documents, and the acknowledgment of the write
   * @throws PreconditionFailedException if any of the documents already exists; nothing was written
   */
  public WriteDocumentsResult insertAll(Map<String, String> textsById) {
    return insertAll(
        textsById.entrySet().stream()
            .map(entry -> Document.of(entry.getKey()).with(field, entry.getValue()))
            .toList());
  }

  /**
   * Computes the vector of each document from its text field, and inserts the documents as {@link
   * DocumentCollection#insert(List)} does. Nothing is written if the embedder fails.
   *
   * @param documents at most 1,000 documents and 2 MiB, including the vectors
   * @return the versions of the documents, and the acknowledgment of the write
   * @throws IllegalArgumentException if a document has no string in the text field
   * @throws PreconditionFailedException if any of the documents already exists; nothing was written
   */
  public WriteDocumentsResult insertAll(List<Document> documents) {
    return collection.insert(embed(documents));
  }
}
