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

  /** The cluster's revision when the precondition was evaluated. */
  private final long observedRevision;

  /**
   * Creates an exception with the given details, version and revisions.
   *
   * @param currentVersion the key's version when the precondition was evaluated, or 0 if the key
   *     was absent
   * @param currentRevision the key's revision at that time, or 0 if the key was absent
   * @param observedRevision the cluster's revision at that time, or 0 if it is unknown
   */
  public PreconditionFailedException(
      ErrorDetails details, long currentVersion, long currentRevision, long observedRevision) {
    super(details);
    this.observedRevision = observedRevision;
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

  /**
   * Returns the cluster's revision when the precondition of a write was evaluated, or 0 if the
   * failure has another cause. To wait for a change, start a watch at the next revision.
   */
  public long observedRevision() {
    return observedRevision;
  }
}
