package io.quorate.client;

/** Indicates that no node could guarantee the staleness bound of a read before the timeout. */
public final class StalenessNotMetException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public StalenessNotMetException(ErrorDetails details) {
    super(details);
  }
}
