package io.quorate.command;

/**
 * A condition that a key or document must satisfy for a put or delete to take effect.
 *
 * @param absent whether the key or document must not exist; cannot be combined with the other
 *     conditions
 * @param version the required version, or 0 for any version
 * @param createRevision the required create revision, which detects a key or document that was
 *     deleted and recreated; 0 for any
 * @param revision the required revision, or 0 for any revision
 */
public record Precondition(boolean absent, long version, long createRevision, long revision) {
  public static final Precondition NONE = new Precondition(false, 0, 0);
  public static final Precondition ABSENT = new Precondition(true, 0, 0);

  public Precondition {
    if (version < 0
        || createRevision < 0
        || revision < 0
        || (absent && (version != 0 || createRevision != 0 || revision != 0))) {
      throw new InvalidCommandException(
          "invalid precondition: specify either absent, or a positive revision, version or"
              + " create revision");
    }
  }

  public Precondition(boolean absent, long version, long createRevision) {
    this(absent, version, createRevision, 0);
  }

  public static Precondition revision(long revision) {
    return new Precondition(false, 0, 0, revision);
  }

  public static Precondition version(long version) {
    return new Precondition(false, version, 0);
  }

  /**
   * Returns whether a key or document with the given version, create revision and revision
   * satisfies this precondition. All are 0 if it does not exist.
   */
  public boolean isSatisfiedBy(long actualVersion, long actualCreateRevision, long actualRevision) {
    return absent
        ? actualVersion == 0
        : (version == 0 || version == actualVersion)
            && (createRevision == 0 || createRevision == actualCreateRevision)
            && (revision == 0 || revision == actualRevision);
  }

  /**
   * Returns the result of an operation that failed this precondition. The message is stored in
   * replicated state, so its wording must not change.
   *
   * @param subject a description of the key or document
   * @param actualVersion the actual version, or 0 if the key or document does not exist
   * @param actualCreateRevision the actual create revision, or 0 if the key or document does not
   *     exist
   * @param actualRevision the actual revision, or 0 if the key or document does not exist or the
   *     log has no revisions yet
   */
  public Result rejection(
      String subject, long actualVersion, long actualCreateRevision, long actualRevision) {
    String found =
        actualVersion == 0
            ? "it is absent"
            : "it has version " + actualVersion + ", created at revision " + actualCreateRevision;
    String expected =
        absent
            ? "to be absent"
            : (version == 0 ? "" : "version " + version)
                + (version == 0 || createRevision == 0 ? "" : ", ")
                + (createRevision == 0 ? "" : "created at revision " + createRevision);
    if (revision != 0 && revision != actualRevision) {
      expected = "at revision " + revision;
      found = actualVersion == 0 ? found : "it has revision " + actualRevision;
    }
    return new Result.Rejected(
        Result.Reason.PRECONDITION_FAILED,
        "expected " + subject + " " + expected + "; " + found,
        actualVersion,
        actualRevision);
  }

  public boolean isNone() {
    return !absent && version == 0 && createRevision == 0 && revision == 0;
  }
}
