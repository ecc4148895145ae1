package io.quorate.client;

import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Specifies a condition on a key, a range of keys or a document in a {@link Transaction}.
 * Immutable.
 *
 * <p>An absent key has no value, and its version, revisions, log indexes and lease ID are 0.
 * Documents have neither a lease nor a value.
 *
 * <pre>{@code
 * Transaction.when(Compare.revision("stock").equalTo(41), Compare.absent("order/17"))
 * }</pre>
 *
 * @param collection the collection of the document, or an empty string for a condition on a key
 * @param key the key, or the document ID in UTF-8
 * @param relation the comparison operator
 * @param operand the attribute to compare and the value to compare it with
 * @param end for a range that starts at the key, its exclusive end; empty bytes mean no upper bound
 */
public record Compare(
    String collection, Bytes key, Relation relation, Operand operand, Optional<Bytes> end) {
  /**
   * Validates the condition.
   *
   * @throws IllegalArgumentException if it has both a collection and an end
   */
  public Compare {
    if (end.isPresent() && !collection.isEmpty()) {
      throw new IllegalArgumentException("a comparison cannot apply to a range of documents");
    }
  }

  /** Creates a condition on one key or document. */
  public Compare(String collection, Bytes key, Relation relation, Operand operand) {
    this(collection, key, relation, operand, Optional.empty());
  }

  /** Creates a condition on a key. */
  public Compare(Bytes key, Relation relation, Operand operand) {
    this("", key, relation, operand);
  }

  /**
   * Returns a copy that must hold for every key that starts with this condition's key. If there are
   * none, it is evaluated as for an absent key, so {@code Compare.absent("jobs/").withPrefix()}
   * requires that no key has the prefix.
   *
   * @throws IllegalArgumentException if this is a condition on a document
   */
  public Compare withPrefix() {
    return withRangeEnd(key.prefixEnd());
  }

  /**
   * Returns a copy that must hold for every key in a range that starts at this condition's key. If
   * there are none, it is evaluated as for an absent key.
   *
   * @param rangeEnd the end of the range, exclusive; empty for no upper bound
   * @throws IllegalArgumentException if this is a condition on a document
   */
  public Compare withRangeEnd(Bytes rangeEnd) {
    return new Compare(collection, key, relation, operand, Optional.of(rangeEnd));
  }

  /** Returns a copy like {@link #withRangeEnd(Bytes)}, with a string as the end. */
  public Compare withRangeEnd(String rangeEnd) {
    return withRangeEnd(Bytes.utf8(rangeEnd));
  }

  /** Specifies how the stored attribute must relate to the operand. */
  public enum Relation {
    /** The attribute equals the operand. */
    EQUAL,
    /** The attribute differs from the operand. */
    NOT_EQUAL,
    /** The attribute is less than the operand. */
    LESS,
    /** The attribute is greater than the operand. */
    GREATER
  }

  /** Selects the attribute to compare, and holds the value to compare it with. Immutable. */
  public sealed interface Operand {
    /**
     * Compares the revision of the last write.
     *
     * @param revision the revision to compare with; an absent key has revision 0
     */
    record Revision(long revision) implements Operand {}

    /**
     * Compares the revision of the write that created the key or document.
     *
     * @param revision the revision to compare with; an absent key has create revision 0
     */
    record CreateRevision(long revision) implements Operand {}

    /**
     * Compares the version.
     *
     * @param version the version to compare with; an absent key has version 0
     */
    record Version(long version) implements Operand {}

    /**
     * Compares the ID of the lease that the key is attached to.
     *
     * @param id the lease ID to compare with; 0 means no lease
     */
    record LeaseId(long id) implements Operand {}

    /**
     * Compares the key's value. The comparison fails if the key is absent.
     *
     * @param value the value to compare with
     */
    record Value(Bytes value) implements Operand {}

    /**
     * Compares whether the key or document exists.
     *
     * @param exists true for present, false for absent
     */
    record Exists(boolean exists) implements Operand {}
  }

  /** Starts a condition on the revision of the last write to a string key. */
  public static OfNumber revision(String key) {
    return revision(Bytes.utf8(key));
  }

  /** Starts a condition on the revision of the last write to a key. */
  public static OfNumber revision(Bytes key) {
    return new OfNumber(key, Operand.Revision::new);
  }

  /** Starts a condition on the revision of the last write to a document. */
  public static OfNumber revision(String collection, String id) {
    return new OfNumber(collection, Bytes.utf8(id), Operand.Revision::new);
  }

  /** Starts a condition on the revision of the write that created a string key. */
  public static OfNumber createRevision(String key) {
    return createRevision(Bytes.utf8(key));
  }

  /** Starts a condition on the revision of the write that created a key. */
  public static OfNumber createRevision(Bytes key) {
    return new OfNumber(key, Operand.CreateRevision::new);
  }

  /** Starts a condition on the revision of the write that created a document. */
  public static OfNumber createRevision(String collection, String id) {
    return new OfNumber(collection, Bytes.utf8(id), Operand.CreateRevision::new);
  }

  /** Starts a condition on the version of a string key. */
  public static OfNumber version(String key) {
    return version(Bytes.utf8(key));
  }

  /** Starts a condition on the version of a key. */
  public static OfNumber version(Bytes key) {
    return new OfNumber(key, Operand.Version::new);
  }

  /** Starts a condition on the version of a document. */
  public static OfNumber version(String collection, String id) {
    return new OfNumber(collection, Bytes.utf8(id), Operand.Version::new);
  }

  /** Starts a condition on the lease ID of a string key, which is 0 without a lease. */
  public static OfNumber leaseId(String key) {
    return leaseId(Bytes.utf8(key));
  }

  /** Starts a condition on the lease ID of a key, which is 0 without a lease. */
  public static OfNumber leaseId(Bytes key) {
    return new OfNumber(key, Operand.LeaseId::new);
  }

  /** Starts a condition on the value of a string key. The condition fails if the key is absent. */
  public static OfValue value(String key) {
    return value(Bytes.utf8(key));
  }

  /** Starts a condition on the value of a key. The condition fails if the key is absent. */
  public static OfValue value(Bytes key) {
    return new OfValue(key);
  }

  /** Requires that a string key exists. */
  public static Compare exists(String key) {
    return exists(Bytes.utf8(key));
  }

  /** Requires that a key exists. */
  public static Compare exists(Bytes key) {
    return new Compare(key, Relation.EQUAL, new Operand.Exists(true));
  }

  /** Requires that a document exists. */
  public static Compare exists(String collection, String id) {
    return new Compare(collection, Bytes.utf8(id), Relation.EQUAL, new Operand.Exists(true));
  }

  /** Requires that a document does not exist. */
  public static Compare absent(String collection, String id) {
    return new Compare(collection, Bytes.utf8(id), Relation.EQUAL, new Operand.Exists(false));
  }

  /** Requires that a string key does not exist. */
  public static Compare absent(String key) {
    return absent(Bytes.utf8(key));
  }

  /** Requires that a key does not exist. */
  public static Compare absent(Bytes key) {
    return new Compare(key, Relation.EQUAL, new Operand.Exists(false));
  }

  /** Completes a condition on a revision, a version, a log index or a lease ID. Immutable. */
  public static final class OfNumber {
    private final String collection;
    private final Bytes key;
    private final LongFunction<Operand> operand;

    private OfNumber(Bytes key, LongFunction<Operand> operand) {
      this("", key, operand);
    }

    private OfNumber(String collection, Bytes key, LongFunction<Operand> operand) {
      this.collection = collection;
      this.key = key;
      this.operand = operand;
    }

    /**
     * Requires that the attribute equals a number.
     *
     * @param number the number to compare with; must not be negative
     */
    public Compare equalTo(long number) {
      return new Compare(collection, key, Relation.EQUAL, operand.apply(number));
    }

    /**
     * Requires that the attribute differs from a number.
     *
     * @param number the number to compare with; must not be negative
     */
    public Compare notEqualTo(long number) {
      return new Compare(collection, key, Relation.NOT_EQUAL, operand.apply(number));
    }

    /**
     * Requires that the attribute is less than a number.
     *
     * @param number the number to compare with; must not be negative
     */
    public Compare lessThan(long number) {
      return new Compare(collection, key, Relation.LESS, operand.apply(number));
    }

    /**
     * Requires that the attribute is greater than a number.
     *
     * @param number the number to compare with; must not be negative
     */
    public Compare greaterThan(long number) {
      return new Compare(collection, key, Relation.GREATER, operand.apply(number));
    }
  }

  /** Completes a condition on the value of a key. Immutable. */
  public static final class OfValue {
    private final Bytes key;

    private OfValue(Bytes key) {
      this.key = key;
    }

    /** Requires that the stored value equals the given bytes. */
    public Compare equalTo(Bytes value) {
      return compare(Relation.EQUAL, value);
    }

    /**
     * Requires that the stored value equals the given string.
     *
     * @param value the string to compare with, encoded as UTF-8
     */
    public Compare equalTo(String value) {
      return equalTo(Bytes.utf8(value));
    }

    /** Requires that the key exists and its value differs from the given bytes. */
    public Compare notEqualTo(Bytes value) {
      return compare(Relation.NOT_EQUAL, value);
    }

    /**
     * Requires that the key exists and its value differs from the given string.
     *
     * @param value the string to compare with, encoded as UTF-8
     */
    public Compare notEqualTo(String value) {
      return notEqualTo(Bytes.utf8(value));
    }

    /** Requires that the stored value sorts before the given bytes. */
    public Compare lessThan(Bytes value) {
      return compare(Relation.LESS, value);
    }

    /** Requires that the stored value sorts after the given bytes. */
    public Compare greaterThan(Bytes value) {
      return compare(Relation.GREATER, value);
    }

    private Compare compare(Relation relation, Bytes value) {
      return new Compare(key, relation, new Operand.Value(value));
    }
  }
}
