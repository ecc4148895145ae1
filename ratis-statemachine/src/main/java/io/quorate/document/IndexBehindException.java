package io.quorate.document;

/**
 * Thrown when a search needs a full-text index that is still being built. The search can be retried
 * later.
 */
public final class IndexBehindException extends RuntimeException {
  public IndexBehindException() {
    super(
        "the full-text index of this collection is still being built on this node; retry later"
            + " or with a longer timeout; `quorate collection describe` shows the progress");
  }
}
