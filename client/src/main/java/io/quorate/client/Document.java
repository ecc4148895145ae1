package io.quorate.client;

import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An ID with metadata and an optional vector, as stored in a {@link DocumentCollection}. Immutable.
 *
 * <p>Metadata values are stored and returned as String, Long, Double, Boolean, null, or a list of
 * these. Other types are converted, in documents and in {@link Filter filters} alike:
 *
 * <ul>
 *   <li>Byte, Short, Integer and BigInteger become Long.
 *   <li>Float becomes the Double with the same decimal digits: 0.1f is stored as 0.1.
 *   <li>BigDecimal becomes Long or Double, if one of them preserves all of its digits.
 *   <li>UUID, Character and LocalDate become their string form, and an enum constant its name.
 *   <li>Instant becomes a string that sorts in time order: {@code 2024-02-29T12:00:00.000000000Z}.
 *   <li>A {@link java.util.Collection} or an array, except byte[] and char[], becomes a list.
 *   <li>In a document, a nested Map is flattened: {@code {a: {b: 1}}} becomes the field {@code
 *       a.b}.
 * </ul>
 *
 * <p>Any other value causes an {@link IllegalArgumentException}.
 *
 * <p>Queries and searches omit vectors unless they are requested. Writing such a document back is
 * rejected, because it would erase the vector; use {@link DocumentCollection#updateMetadata}
 * instead.
 */
public final class Document {
  private final String id;
  private final Map<String, @Nullable Object> metadata;
  private final float[] vector;
  private final long version;
  private final long createIndex;
  private final long modifyIndex;
  private final boolean vectorOmitted;
  private final boolean metadataOmitted;

  private Document(
      String id,
      Map<String, @Nullable Object> metadata,
      float[] vector,
      long version,
      long createIndex,
      long modifyIndex,
      boolean vectorOmitted,
      boolean metadataOmitted) {
    this.id = id;
    this.metadata = metadata;
    this.vector = vector;
    this.version = version;
    this.createIndex = createIndex;
    this.modifyIndex = modifyIndex;
    this.vectorOmitted = vectorOmitted;
    this.metadataOmitted = metadataOmitted;
  }

  /** Creates a document without metadata or vector. */
  public static Document of(String id) {
    return of(id, new float[0], Map.of());
  }

  /**
   * Creates a document with a vector and metadata.
   *
   * @param vector empty for a document without a vector
   * @throws IllegalArgumentException if a metadata value cannot be converted
   */
  public static Document of(String id, float[] vector, Map<String, ?> metadata) {
    return stored(id, vector, metadata, 0, 0, 0);
  }

  /** Creates a document as a read returns it. Intended for the client library and for fakes. */
  public static Document stored(
      String id,
      float[] vector,
      Map<String, ?> metadata,
      long version,
      long createIndex,
      long modifyIndex) {
    var fields = MetadataValues.metadata(metadata);
    return new Document(
        id, fields, vector.clone(), version, createIndex, modifyIndex, false, false);
  }

  /**
   * Returns a copy that is marked as lacking parts of the stored document. Intended for the client
   * library and for fakes.
   */
  public Document withOmitted(boolean vectorOmitted, boolean metadataOmitted) {
    return new Document(
        id, metadata, vector, version, createIndex, modifyIndex, vectorOmitted, metadataOmitted);
  }

  /**
   * Returns a copy with this field added or replaced. The copy's version is 0.
   *
   * @throws IllegalArgumentException if the value cannot be converted
   */
  public Document with(String field, @Nullable Object value) {
    var fields = new TreeMap<String, @Nullable Object>(metadata);
    fields.putAll(MetadataValues.metadata(Collections.singletonMap(field, value)));
    return new Document(
        id, Collections.unmodifiableMap(fields), vector, 0, 0, 0, vectorOmitted, metadataOmitted);
  }

  /** Returns a copy with this vector, or with none if it is empty. The copy's version is 0. */
  public Document withVector(float... numbers) {
    return new Document(id, metadata, numbers.clone(), 0, 0, 0, false, metadataOmitted);
  }

  /** Returns whether the stored document has a vector that the read did not request. */
  public boolean vectorOmitted() {
    return vectorOmitted;
  }

  /** Returns whether the stored document has metadata that the read did not request. */
  public boolean metadataOmitted() {
    return metadataOmitted;
  }

  /** 1 to 512 bytes. */
  public String id() {
    return id;
  }

  /** By name; unmodifiable. */
  public Map<String, @Nullable Object> metadata() {
    return metadata;
  }

  /** A field of the metadata; null = it is null, or there is none. */
  public @Nullable Object get(String field) {
    return metadata.get(field);
  }

  /**
   * Returns a copy of the vector; empty if there is none or it was {@link #vectorOmitted omitted}.
   */
  public float[] vector() {
    return vector.clone();
  }

  /** 1 when created, one more with every write; 0 = it does not come from the cluster. */
  public long version() {
    return version;
  }

  /** Log index of the entry that created it; 0 as above. */
  public long createIndex() {
    return createIndex;
  }

  /** Log index of the entry that wrote it last; 0 as above. */
  public long modifyIndex() {
    return modifyIndex;
  }

  /** Whether all is equal, the version and the indexes included. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Document document
        && id.equals(document.id)
        && metadata.equals(document.metadata)
        && Arrays.equals(vector, document.vector)
        && vectorOmitted == document.vectorOmitted
        && metadataOmitted == document.metadataOmitted
        && version == document.version
        && createIndex == document.createIndex
        && modifyIndex == document.modifyIndex;
  }

  @Override
  public int hashCode() {
    return Objects.hash(id, version, createIndex, modifyIndex);
  }

  /** With the first numbers of its vector. */
  @Override
  public String toString() {
    var numbers = Arrays.toString(Arrays.copyOf(vector, Math.min(vector.length, 4)));
    return "Document[id=%s, version=%d, metadata=%s, vector=%s%s]"
        .formatted(
            id,
            version,
            metadata,
            numbers,
            vector.length > 4 ? " and " + (vector.length - 4) + " more" : "");
  }
}
