package io.quorate.command;

/**
 * A condition that a key or document must satisfy for a put or delete to take effect.
 *
 * @param absent whether the key or document must not exist; cannot be combined with the other
 *     conditions
 * @param version the required version, or 0 for any version
 * @param createIndex the required create index, which detects a key or document that was deleted
 *     and recreated; 0 for any index
 * @param revision the required revision, or 0 for any revision
 */
public record Precondition(boolean absent, long version, long createIndex, long revision) {
  public static final Precondition NONE = new Precondition(false, 0, 0);
  public static final Precondition ABSENT = new Precondition(true, 0, 0);

  public Precondition {
    if (version < 0
        || createIndex < 0
        || revision < 0
        || (absent && (version != 0 || createIndex != 0 || revision != 0))) {
      throw new InvalidCommandException(
          "invalid precondition: specify either absent, or a positive revision, version or"
              + " create index");
    }
  }

  public Precondition(boolean absent, long version, long createIndex) {
    this(absent, version, createIndex, 0);
  }

  public static Precondition revision(long revision) {
    return new Precondition(false, 0, 0, revision);
  }

  public static Precondition version(long version) {
    return new Precondition(false, version, 0);
  }

  /**
   * Returns whether a key or document with the given version, create index and revision satisfies
   * this precondition. All are 0 if it does not exist.
   */
  public boolean isSatisfiedBy(long actualVersion, long actualCreateIndex, long actualRevision) {
    return absent
        ? actualVersion == 0
        : (version == 0 || version == actualVersion)
            && (createIndex == 0 || createIndex == actualCreateIndex)
            && (revision == 0 || revision == actualRevision);
  }

  /**
   * Returns the result of an operation that failed this precondition. The message is stored in
   * replicated state, so its wording must not change.
   *
   * @param subject a description of the key or document
   * @param actualVersion the actual version, or 0 if the key or document does not exist
   * @param actualCreateIndex the actual create index, or 0 if the key or document does not exist
   * @param actualRevision the actual revision, or 0 if the key or document does not exist or the
   *     log has no revisions yet
   */
  public Result rejection(
      String subject, long actualVersion, long actualCreateIndex, long actualRevision) {
    String found =
        actualVersion == 0
            ? "it is absent"
            : "it has version " + actualVersion + ", created at index " + actualCreateIndex;
    String expected =
        absent
            ? "to be absent"
            : (version == 0 ? "" : "version " + version)
                + (version == 0 || createIndex == 0 ? "" : ", ")
                + (createIndex == 0 ? "" : "created at index " + createIndex);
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
    return !absent && version == 0 && createIndex == 0 && revision == 0;
  }

  /** Returns the lowest {@link Entry#version} that can express this precondition. */
  public int minEntryVersion() {
    return revision == 0 ? 1 : Entry.REVISIONS;
  }
}
