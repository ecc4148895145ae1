package io.quorate.client;

/**
 * Specifies the options of a delete. Start from {@link #defaults}. Immutable.
 *
 * @param precondition the condition that the key must meet
 * @param returnPrevious whether the result includes the deleted record
 */
public record DeleteOptions(Precondition precondition, boolean returnPrevious) {
  private static final DeleteOptions DEFAULTS = new DeleteOptions(Precondition.NONE, false);

  /** {@return options for an unconditional delete that does not return the deleted record} */
  public static DeleteOptions defaults() {
    return DEFAULTS;
  }

  /**
   * Returns a copy that deletes only if the key has not changed since it was read. Unlike {@link
   * #ifVersion}, this also detects a key that was deleted and created again, or restored from a
   * backup.
   *
   * @param current the key's record, as returned by an earlier read
   */
  public DeleteOptions ifUnchanged(KeyValue current) {
    return new DeleteOptions(precondition.unchanged(current), returnPrevious);
  }

  /**
   * Returns a copy that deletes only if the key has the given revision. This is the recommended
   * form of compare-and-set, because a revision is not reused when a key is deleted and created
   * again, or when the cluster is restored from a backup.
   *
   * @param revision the expected {@link KeyValue#revision}, at least 1
   * @throws IllegalArgumentException if the revision is less than 1
   */
  public DeleteOptions ifRevision(long revision) {
    return new DeleteOptions(precondition.withRevision(revision), returnPrevious);
  }

  /**
   * Returns a copy that deletes the key only if it has the given version.
   *
   * @param version the expected version, at least 1
   * @throws IllegalArgumentException if the version is less than 1
   */
  public DeleteOptions ifVersion(long version) {
    if (version < 1) {
      throw new IllegalArgumentException("version must be at least 1; found " + version);
    }
    return new DeleteOptions(
        new Precondition(false, version, precondition.createRevision(), precondition.revision()),
        returnPrevious);
  }

  /**
   * Returns a copy that deletes the key only if it was created at the given revision. This detects
   * a key that was deleted and created again.
   *
   * @param revision the expected {@link KeyValue#createRevision}; 0 means any
   * @throws IllegalArgumentException if the revision is negative
   */
  public DeleteOptions ifCreateRevision(long revision) {
    return new DeleteOptions(
        new Precondition(false, precondition.version(), revision, precondition.revision()),
        returnPrevious);
  }

  /** {@return a copy that requests the deleted record in the result} */
  public DeleteOptions withPrevious() {
    return new DeleteOptions(precondition, true);
  }
}
