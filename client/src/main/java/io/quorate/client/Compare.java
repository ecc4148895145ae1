package io.quorate.client;

import static io.quorate.client.internal.ProtoEncoder.bytes;

import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.v1.Compare.TargetCase;
import io.quorate.proto.v1.DocumentCompare;
import io.quorate.proto.v1.Relation;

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
 */
public final class Compare extends WrappedValue {

  private Compare(io.quorate.proto.v1.Compare.Builder message) {
    super(message.build());
  }

  io.quorate.proto.v1.Compare message() {
    return (io.quorate.proto.v1.Compare) content;
  }

  private static io.quorate.proto.v1.Compare.Builder on(Bytes key, Relation relation) {
    return io.quorate.proto.v1.Compare.newBuilder().setKey(bytes(key)).setRelation(relation);
  }

  /** Applies a comparison to a document, or to a key if the collection is empty. */
  private static Compare in(String collection, io.quorate.proto.v1.Compare.Builder compare) {
    var document = DocumentCompare.newBuilder().setCollection(collection).setCompare(compare);
    return new Compare(collection.isEmpty() ? compare : compare.clear().setDocument(document));
  }

  /**
   * Returns a copy that must hold for every key that starts with this condition's key. If there are
   * none, it is evaluated as for an absent key, so {@code Compare.absent("jobs/").withPrefix()}
   * requires that no key has the prefix.
   *
   * @throws IllegalArgumentException if this is a condition on a document
   */
  public Compare withPrefix() {
    return withRangeEnd(Bytes.of(message().getKey().toByteArray()).prefixEnd());
  }

  /**
   * Returns a copy that must hold for every key in a range that starts at this condition's key. If
   * there are none, it is evaluated as for an absent key.
   *
   * @param rangeEnd the end of the range, exclusive; empty for no upper bound
   * @throws IllegalArgumentException if this is a condition on a document
   */
  public Compare withRangeEnd(Bytes rangeEnd) {
    if (message().hasDocument()) {
      throw new IllegalArgumentException("a comparison cannot apply to a range of documents");
    }
    return new Compare(message().toBuilder().setEnd(bytes(rangeEnd)));
  }

  /** Returns a copy like {@link #withRangeEnd(Bytes)}, with a string as the end. */
  public Compare withRangeEnd(String rangeEnd) {
    return withRangeEnd(Bytes.utf8(rangeEnd));
  }

  /** Starts a condition on the revision of the last write to a string key. */
  public static OfNumber revision(String key) {
    return revision(Bytes.utf8(key));
  }

  /** Starts a condition on the revision of the last write to a key. */
  public static OfNumber revision(Bytes key) {
    return new OfNumber("", key, TargetCase.REVISION);
  }

  /** Starts a condition on the revision of the last write to a document. */
  public static OfNumber revision(String collection, String id) {
    return new OfNumber(collection, Bytes.utf8(id), TargetCase.REVISION);
  }

  /** Starts a condition on the revision of the write that created a string key. */
  public static OfNumber createRevision(String key) {
    return createRevision(Bytes.utf8(key));
  }

  /** Starts a condition on the revision of the write that created a key. */
  public static OfNumber createRevision(Bytes key) {
    return new OfNumber("", key, TargetCase.CREATE_REVISION);
  }

  /** Starts a condition on the revision of the write that created a document. */
  public static OfNumber createRevision(String collection, String id) {
    return new OfNumber(collection, Bytes.utf8(id), TargetCase.CREATE_REVISION);
  }

  /** Starts a condition on the version of a string key. */
  public static OfNumber version(String key) {
    return version(Bytes.utf8(key));
  }

  /** Starts a condition on the version of a key. */
  public static OfNumber version(Bytes key) {
    return new OfNumber("", key, TargetCase.VERSION);
  }

  /** Starts a condition on the version of a document. */
  public static OfNumber version(String collection, String id) {
    return new OfNumber(collection, Bytes.utf8(id), TargetCase.VERSION);
  }

  /** Starts a condition on the lease ID of a string key, which is 0 without a lease. */
  public static OfNumber leaseId(String key) {
    return leaseId(Bytes.utf8(key));
  }

  /** Starts a condition on the lease ID of a key, which is 0 without a lease. */
  public static OfNumber leaseId(Bytes key) {
    return new OfNumber("", key, TargetCase.LEASE_ID);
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
    return new Compare(on(key, Relation.EQUAL).setExists(true));
  }

  /** Requires that a document exists. */
  public static Compare exists(String collection, String id) {
    return in(collection, on(Bytes.utf8(id), Relation.EQUAL).setExists(true));
  }

  /** Requires that a document does not exist. */
  public static Compare absent(String collection, String id) {
    return in(collection, on(Bytes.utf8(id), Relation.EQUAL).setExists(false));
  }

  /** Requires that a string key does not exist. */
  public static Compare absent(String key) {
    return absent(Bytes.utf8(key));
  }

  /** Requires that a key does not exist. */
  public static Compare absent(Bytes key) {
    return new Compare(on(key, Relation.EQUAL).setExists(false));
  }

  /** Completes a condition on a revision, a version or a lease ID. Immutable. */
  public static final class OfNumber {
    private final String collection;
    private final Bytes key;
    private final TargetCase target;

    private OfNumber(String collection, Bytes key, TargetCase target) {
      this.collection = collection;
      this.key = key;
      this.target = target;
    }

    /**
     * Requires that the attribute equals a number.
     *
     * @param number the number to compare with; only a lease ID may be negative
     */
    public Compare equalTo(long number) {
      return compare(Relation.EQUAL, number);
    }

    /**
     * Requires that the attribute differs from a number.
     *
     * @param number the number to compare with; only a lease ID may be negative
     */
    public Compare notEqualTo(long number) {
      return compare(Relation.NOT_EQUAL, number);
    }

    /**
     * Requires that the attribute is less than a number.
     *
     * @param number the number to compare with; only a lease ID may be negative
     */
    public Compare lessThan(long number) {
      return compare(Relation.LESS, number);
    }

    /**
     * Requires that the attribute is greater than a number.
     *
     * @param number the number to compare with; only a lease ID may be negative
     */
    public Compare greaterThan(long number) {
      return compare(Relation.GREATER, number);
    }

    private Compare compare(Relation relation, long number) {
      var compare = on(key, relation);
      return in(
          collection,
          switch (target) {
            case REVISION -> compare.setRevision(Ranges.atLeast("revision", number, 0));
            case CREATE_REVISION ->
                compare.setCreateRevision(Ranges.atLeast("revision", number, 0));
            case VERSION -> compare.setVersion(Ranges.atLeast("version", number, 0));
            default -> compare.setLeaseId(number);
          });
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
      return new Compare(on(key, relation).setValue(bytes(value)));
    }
  }
}
