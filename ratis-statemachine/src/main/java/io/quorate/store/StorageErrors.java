package io.quorate.store;

import java.io.IOException;
import java.nio.file.FileSystemException;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Translates RocksDB and I/O errors into the {@link StorageException} subclass that tells the
 * caller how to react.
 */
final class StorageErrors {
  private StorageErrors() {}

  static StorageException of(String operation, RocksDBException e) {
    String message = operation + ": " + e.getMessage();
    Status status = e.getStatus();
    if (status == null) {
      return new StorageFailedException(message, e);
    }
    if (status.getCode() == Status.Code.Corruption || isMissing(message)) {
      return new CorruptStateException(message, e);
    }
    if (status.getSubCode() == Status.SubCode.NoSpace) {
      return new StorageFullException(message, e);
    }
    return new StorageFailedException(message, e);
  }

  // RocksDB has no status code for a missing database file. It reports a missing CURRENT file
  // as an invalid argument, and any other missing file as an I/O error.
  private static boolean isMissing(String message) {
    return message.contains("No such file or directory")
        || message.contains("does not exist (create_if_missing is false)");
  }

  static StorageException of(String operation, IOException e) {
    String message = operation + ": " + e;
    boolean full =
        e instanceof FileSystemException failure
            ? isNoSpace(failure.getReason())
            : isNoSpace(e.getMessage());
    return full ? new StorageFullException(message, e) : new StorageFailedException(message, e);
  }

  // The JDK has no exception type for ENOSPC or EDQUOT, so match the operating system's message.
  private static boolean isNoSpace(@Nullable String reason) {
    return reason != null
        && (reason.contains("No space left") || reason.contains("Disk quota exceeded"));
  }
}
