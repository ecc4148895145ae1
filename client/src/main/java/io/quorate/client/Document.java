package io.quorate.client;

import io.quorate.client.internal.MetadataValues;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds an ID, metadata and an optional vector in a {@link DocumentCollection}. Immutable.
 *
 * <p>Metadata values are stored and returned as String, Long, Double, Boolean, null, or a List or
 * Map of these, nested up to 16 levels deep. Other types are converted, in documents and in {@link
 * Filter filters} alike:
 *
 * <ul>
 *   <li>Byte, Short, Integer and BigInteger become Long.
 *   <li>Float becomes the Double with the same decimal digits: 0.1f is stored as 0.1.
 *   <li>BigDecimal becomes Long or Double, if one of them preserves all of its digits.
 *   <li>UUID, Character and LocalDate become their string form, and an enum constant its name.
 *   <li>Instant, OffsetDateTime, ZonedDateTime, Date and Calendar become the time in UTC: {@code
 *       2024-02-29T12:00:00.000000000Z}. LocalDateTime has the same form without the Z.
 *   <li>A {@link java.util.Collection} or an array, except byte[] and char[], becomes a list.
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
  private final long revision;
  private final long createRevision;
  private final boolean vectorOmitted;
  private final boolean metadataOmitted;

  private Document(
      String id,
      Map<String, @Nullable Object> metadata,
      float[] vector,
      long version,
      long revision,
      long createRevision,
      boolean vectorOmitted,
      boolean metadataOmitted) {
    this.id = id;
    this.metadata = metadata;
    this.vector = vector;
    this.version = version;
    this.revision = revision;
    this.createRevision = createRevision;
    this.vectorOmitted = vectorOmitted;
    this.metadataOmitted = metadataOmitted;
  }

  /**
   * Creates a document without metadata or a vector.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   */
  public static Document of(String id) {
    return of(id, new float[0], Map.of());
  }

  /**
   * Creates a document with a vector and metadata.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param vector a vector of the collection's dimension, or an empty array for none; the array is
   *     copied
   * @param metadata the metadata fields, with names of 1 to 256 bytes
   * @throws IllegalArgumentException if a metadata value cannot be converted
   */
  public static Document of(String id, float[] vector, Map<String, ?> metadata) {
    return stored(id, vector, metadata, 0, 0, 0);
  }

  /**
   * Creates a document with the version and revisions that a read would return. Intended for the
   * client library and for test doubles.
   *
   * @param id the document ID, 1 to 512 bytes in UTF-8
   * @param vector a vector of the collection's dimension, or an empty array for none; the array is
   *     copied
   * @param metadata the metadata fields, with names of 1 to 256 bytes
   * @param version the version of the stored document
   * @param revision the revision of the last write
   * @param createRevision the revision of the write that created the document
   * @throws IllegalArgumentException if a metadata value cannot be converted
   */
  public static Document stored(
      String id,
      float[] vector,
      Map<String, ?> metadata,
      long version,
      long revision,
      long createRevision) {
    Objects.requireNonNull(
        vector, "vector is null; pass an empty array for a document without one");
    var fields = MetadataValues.metadata(metadata);
    return new Document(
        id, fields, vector.clone(), version, revision, createRevision, false, false);
  }

  /**
   * {@return a copy that is marked as having been read without its vector} The client refuses to
   * write such a copy, because that would erase the stored vector. Intended for the client library
   * and for test doubles.
   */
  public Document withVectorOmitted() {
    return new Document(
        id, metadata, vector, version, revision, createRevision, true, metadataOmitted);
  }

  /**
   * {@return a copy that is marked as having been read without its metadata} The client refuses to
   * write such a copy, because that would erase the stored metadata. Intended for the client
   * library and for test doubles.
   */
  public Document withMetadataOmitted() {
    return new Document(
        id, metadata, vector, version, revision, createRevision, vectorOmitted, true);
  }

  /**
   * Returns a copy with a top-level metadata field added or replaced. The copy's version is 0.
   *
   * @param field the field name, 1 to 256 bytes in UTF-8
   * @param value the field value, which may be null
   * @throws IllegalArgumentException if the value cannot be converted
   */
  public Document with(String field, @Nullable Object value) {
    var fields = new TreeMap<String, @Nullable Object>(metadata);
    fields.putAll(MetadataValues.metadata(Collections.singletonMap(field, value)));
    return new Document(
        id, Collections.unmodifiableMap(fields), vector, 0, 0, 0, vectorOmitted, metadataOmitted);
  }

  /**
   * Returns a copy with the given vector. The copy's version is 0.
   *
   * @param components the components of the vector, or none to remove the vector
   */
  public Document withVector(float... components) {
    return new Document(id, metadata, components.clone(), 0, 0, 0, false, metadataOmitted);
  }

  /** {@return whether the stored document has a vector that the read did not request} */
  public boolean vectorOmitted() {
    return vectorOmitted;
  }

  /** {@return whether the stored document has metadata that the read did not request} */
  public boolean metadataOmitted() {
    return metadataOmitted;
  }

  /** {@return the document ID, which has 1 to 512 bytes in UTF-8} */
  public String id() {
    return id;
  }

  /** {@return an unmodifiable map of the metadata fields, sorted by name} */
  public Map<String, @Nullable Object> metadata() {
    return metadata;
  }

  /**
   * Returns the value of a metadata field.
   *
   * @param field the field name, or a dotted path through nested maps such as {@code author.name}
   * @return the value, or null if the field is null or absent
   */
  public @Nullable Object get(String field) {
    return get(metadata, field);
  }

  private static @Nullable Object get(Map<?, ?> object, String path) {
    var dot = path.indexOf('.');
    if (dot < 0 || object.containsKey(path)) {
      return object.get(path);
    }
    return object.get(path.substring(0, dot)) instanceof Map<?, ?> child
        ? get(child, path.substring(dot + 1))
        : null;
  }

  /**
   * {@return a copy of the vector} The array is empty if the document has no vector or the read
   * {@linkplain #vectorOmitted omitted} it.
   */
  public float[] vector() {
    return vector.clone();
  }

  /**
   * {@return the version, which starts at 1 and increases with every write} The version is 0 if
   * this document was not read from the cluster.
   */
  public long version() {
    return version;
  }

  /**
   * {@return the revision of the last write} The revision is 0 if this document was not read from
   * the cluster.
   */
  public long revision() {
    return revision;
  }

  /**
   * {@return the revision of the write that created the document} The revision is 0 if this
   * document was not read from the cluster.
   */
  public long createRevision() {
    return createRevision;
  }

  /** Compares all properties, including the version and the revisions. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Document document
        && id.equals(document.id)
        && metadata.equals(document.metadata)
        && Arrays.equals(vector, document.vector)
        && vectorOmitted == document.vectorOmitted
        && metadataOmitted == document.metadataOmitted
        && revision == document.revision
        && createRevision == document.createRevision
        && version == document.version;
  }

  @Override
  public int hashCode() {
    return Objects.hash(id, version, revision);
  }

  /** Returns a description that includes at most the first four components of the vector. */
  @Override
  public String toString() {
    var components = Arrays.toString(Arrays.copyOf(vector, Math.min(vector.length, 4)));
    return "Document[id=%s, version=%d, metadata=%s, vector=%s%s]"
        .formatted(
            id,
            version,
            metadataOmitted ? "(omitted)" : metadata,
            vectorOmitted ? "(omitted)" : components,
            vector.length > 4 ? " and " + (vector.length - 4) + " more" : "");
  }
}
