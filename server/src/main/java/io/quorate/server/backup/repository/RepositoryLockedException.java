package io.quorate.server.backup.repository;

import java.io.IOException;
import java.time.Instant;

/** Thrown when another backup or prune has locked the repository. */
public final class RepositoryLockedException extends IOException {
  private static final long serialVersionUID = 1;

  RepositoryLockedException(Repository repository) {
    super("another backup or prune is running in " + repository + "; try again later");
  }

  /**
   * Creates an exception for an S3 repository, where the lock of a killed process remains until it
   * expires.
   */
  RepositoryLockedException(Repository repository, String lockName, Instant expiry) {
    super(
        "another backup or prune is running in %s; try again later. If it was killed, its lock %s expires at %s"
            .formatted(repository, lockName, expiry));
  }
}
