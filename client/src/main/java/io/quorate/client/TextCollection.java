package io.quorate.client;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

/** Documents that are written as texts and found by texts that are like them. Any thread. */
public final class TextCollection {
  private final DocumentCollection collection;
  private final Embedder embedder;
  private final String field;

  TextCollection(DocumentCollection collection, Embedder embedder, String field) {
    this.collection = collection;
    this.embedder = embedder;
    this.field = field;
  }

  /**
   * A new document with an id of its own.
   *
   * @return the id
   */
  public String insert(String text) {
    var id = UUID.randomUUID().toString();
    insert(id, text, Map.of());
    return id;
  }

  public WriteDocumentsResult insert(String id, String text, Map<String, ?> metadata) {
    return collection.insert(document(id, text, metadata));
  }

  public WriteDocumentsResult upsert(String id, String text, Map<String, ?> metadata) {
    return collection.upsert(document(id, text, metadata));
  }

  private Document document(String id, String text, Map<String, ?> metadata) {
    return embed(List.of(Document.of(id, new float[0], metadata).with(field, text))).get(0);
  }

  private List<Document> embed(List<Document> documents) {
    var texts = documents.stream().map(this::text).toList();
    List<float[]> vectors = texts.isEmpty() ? List.of() : embedder.embed(texts);
    if (vectors.size() != texts.size() || vectors.stream().anyMatch(each -> each.length == 0)) {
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

  /** The documents whose texts are most like this one. */
  public SearchResult search(String text, SearchOptions options) {
    return collection.search(embedder.embed(text), options);
  }

  public SearchResult search(String text, int k) {
    return search(text, SearchOptions.nearest(k));
  }

  /** As above; documents with the same words come first. The field must be a text field. */
  public SearchResult searchWithWords(String text, SearchOptions options) {
    return collection.search(embedder.embed(text), text, options.inFields(field));
  }

  /** Inserts texts without other metadata; see {@link #insertAll(List)}. */
  public WriteDocumentsResult insertAll(Map<String, String> textsById) {
    return insertAll(
        textsById.entrySet().stream()
            .map(each -> Document.of(each.getKey()).with(field, each.getValue()))
            .toList());
  }

  /**
   * Computes the vector of each document from its text field, and inserts the documents as {@link
   * DocumentCollection#insert(List)} does. Nothing is written if the embedder fails.
   *
   * @throws IllegalArgumentException if a document has no string in the text field
   */
  public WriteDocumentsResult insertAll(List<Document> documents) {
    return collection.insert(embed(documents));
  }
}
