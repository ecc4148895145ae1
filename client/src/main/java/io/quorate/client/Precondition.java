package io.quorate.client;

/**
 * Specifies the condition that a key must meet for a put or a delete to take effect. Immutable.
 *
 * @param absent whether the key must not exist
 * @param version the version that the key must have; 0 means any
 * @param createIndex the create index that the key must have; 0 means any. This detects a key that
 *     was deleted and created again.
 */
public record Precondition(boolean absent, long version, long createIndex) {
  /** The precondition that always holds. */
  public static final Precondition NONE = new Precondition(false, 0, 0);

  /**
   * Validates the precondition.
   *
   * @param absent whether the key must not exist
   * @param version the version that the key must have
   * @param createIndex the create index that the key must have
   * @throws IllegalArgumentException if a number is negative, or if absence is combined with a
   *     version or a create index
   */
  public Precondition {
    if (absent && (version != 0 || createIndex != 0)) {
      throw new IllegalArgumentException(
          "a precondition that requires an absent key cannot also require a version or create"
              + " index");
    }
    if (version < 0 || createIndex < 0) {
      throw new IllegalArgumentException("version and create index must not be negative");
    }
  }
}
