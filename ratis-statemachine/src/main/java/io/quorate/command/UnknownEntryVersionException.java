package io.quorate.command;

/** Thrown if a log entry has an unsupported version because it was written by a newer release. */
public final class UnknownEntryVersionException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int found;

  UnknownEntryVersionException(int found) {
    super(
        "log entry has version "
            + found
            + ", but this node supports versions up to "
            + Entry.VERSION
            + "; upgrade this node to the release that wrote the entry");
    this.found = found;
  }

  /** Returns the version of the log entry. */
  public int found() {
    return found;
  }

  /** Returns the latest entry version that this release can read. */
  public int supported() {
    return Entry.VERSION;
  }
}
