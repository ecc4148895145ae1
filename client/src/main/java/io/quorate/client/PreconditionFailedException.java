package io.quorate.client;

/**
 * Indicates that the precondition of a write did not hold, or that the resource to create already
 * exists. Nothing was changed.
 */
public final class PreconditionFailedException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** The key's version when the precondition was evaluated. */
  private final long currentVersion;

  /** The key's revision when the precondition was evaluated. */
  private final long currentRevision;

  /**
   * Creates an exception with the given details, version and revision.
   *
   * @param currentVersion the key's version when the precondition was evaluated, or 0 if the key
   *     was absent
   * @param currentRevision the key's revision at that time, or 0 if the key was absent
   */
  public PreconditionFailedException(
      ErrorDetails details, long currentVersion, long currentRevision) {
    super(details);
    this.currentVersion = currentVersion;
    this.currentRevision = currentRevision;
  }

  /** {@return the key's version when the precondition was evaluated, or 0 if the key was absent} */
  public long currentVersion() {
    return currentVersion;
  }

  /**
   * {@return the key's revision when the precondition was evaluated, or 0 if the key was absent}
   */
  public long currentRevision() {
    return currentRevision;
  }
}
