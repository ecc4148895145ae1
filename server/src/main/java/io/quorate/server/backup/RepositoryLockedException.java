package io.quorate.server.backup;

import java.io.IOException;
import java.time.Instant;

/** Thrown when another backup or prune has locked the repository. */
public final class RepositoryLockedException extends IOException {
  private static final long serialVersionUID = 1;

  RepositoryLockedException(Repository place) {
    super("another backup or prune is at work in " + place + "; try again later");
  }

  /** In a bucket, where the marker of a killed process stays until its end. */
  RepositoryLockedException(Repository place, String marker, Instant end) {
    super(
        "another backup or prune is at work in %s; try again later. If it was killed, its marker %s runs out at %s"
            .formatted(place, marker, end));
  }
}
