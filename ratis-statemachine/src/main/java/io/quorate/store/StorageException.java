package io.quorate.store;

/**
 * Thrown when the state on disk cannot be read or written. The subclass determines how the caller
 * should react.
 */
public abstract sealed class StorageException extends RuntimeException
    permits CorruptStateException,
        StorageFullException,
        StorageFailedException,
        UnknownFormatException,
        UnreadableRecordException {
  private static final long serialVersionUID = 1;

  StorageException(String message) {
    super(message);
  }

  StorageException(String message, Throwable cause) {
    super(message, cause);
  }
}
