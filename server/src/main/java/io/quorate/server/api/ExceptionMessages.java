package io.quorate.server.api;

import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Objects;

/** Describes exceptions for operators, without Java class names where that is possible. */
public final class ExceptionMessages {
  private ExceptionMessages() {}

  /** Returns a description of the failure, or of its cause if it only wraps a future's failure. */
  public static String of(Throwable failure) {
    return switch (ExceptionCauses.of(failure)) {
      case RequestException rejection -> rejection.error().getMessage();
      // For the most common errors, the JDK's message is only the path.
      case FileSystemException file when file.getReason() == null ->
          file.getMessage() + ": " + reason(file);
      // The systemd unit makes all other paths read-only, although they are writable in a shell.
      case FileSystemException file when "Read-only file system".equals(file.getReason()) ->
          file.getMessage() + " (under systemd, add the directory to ReadWritePaths)";
      case Throwable other -> Objects.requireNonNullElse(other.getMessage(), other.toString());
    };
  }

  private static String reason(FileSystemException failure) {
    return switch (failure) {
      case AccessDeniedException _ ->
          "permission denied for user " + System.getProperty("user.name");
      case NoSuchFileException _ -> "no such file or directory";
      case FileAlreadyExistsException _ -> "file exists";
      case NotDirectoryException _ -> "not a directory";
      case DirectoryNotEmptyException _ -> "directory not empty";
      default -> failure.getClass().getSimpleName();
    };
  }
}
