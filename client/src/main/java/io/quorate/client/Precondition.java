package io.quorate.client;

/**
 * Specifies the condition that a key must meet for a put or a delete to take effect. Immutable.
 *
 * @param absent whether the key must not exist
 * @param version the version that the key must have; 0 means any
 * @param createRevision the create revision that the key must have; 0 means any. This detects a key
 *     that was deleted and created again.
 * @param revision the revision that the key must have; 0 means any
 */
public record Precondition(boolean absent, long version, long createRevision, long revision) {
  /** The precondition that always holds. */
  public static final Precondition NONE = new Precondition(false, 0, 0, 0);

  /**
   * Validates the precondition.
   *
   * @throws IllegalArgumentException if a number is negative, or if absence is combined with
   *     another condition
   */
  public Precondition {
    if (absent && (version != 0 || createRevision != 0 || revision != 0)) {
      throw new IllegalArgumentException(
          "a precondition that requires an absent key cannot also require a revision, version or"
              + " create revision");
    }
    if (version < 0 || createRevision < 0 || revision < 0) {
      throw new IllegalArgumentException(
          "revision, version and create revision must not be negative");
    }
  }

  /**
   * Returns a copy that requires a revision.
   *
   * @param required the revision, at least 1
   * @throws IllegalArgumentException if the revision is less than 1, or this precondition requires
   *     an absent key
   */
  public Precondition withRevision(long required) {
    if (required < 1) {
      throw new IllegalArgumentException("revision must be at least 1; found " + required);
    }
    return new Precondition(absent, version, createRevision, required);
  }

  /** Also requires the version and create revision, so that a recorded history can be checked. */
  Precondition unchanged(KeyValue current) {
    if (current.version() < 1) {
      throw new IllegalArgumentException("version must be at least 1; found " + current.version());
    }
    return new Precondition(
        absent, current.version(), current.createRevision(), current.revision());
  }
}
