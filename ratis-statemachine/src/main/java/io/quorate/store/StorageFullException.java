package io.quorate.store;

/**
 * Thrown when the disk is full. The write did not take effect, and can be retried when space is
 * available.
 */
public final class StorageFullException extends StorageException {
  private static final long serialVersionUID = 1;

  public StorageFullException(String message, Throwable cause) {
    super(message, cause);
  }
}
