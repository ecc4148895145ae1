package io.quorate.store;

/**
 * Thrown when the data on disk differs from what was written. The node must stop serving and fetch
 * a new copy of the state.
 */
public final class CorruptStateException extends StorageException {
  private static final long serialVersionUID = 1;

  public CorruptStateException(String message) {
    super(message);
  }

  CorruptStateException(String message, Throwable cause) {
    super(message, cause);
  }
}
