package io.quorate.store;

/** Thrown when the disk or the file system fails a read or a write. */
public final class StorageFailedException extends StorageException {
  private static final long serialVersionUID = 1;

  StorageFailedException(String message, Throwable cause) {
    super(message, cause);
  }
}
