package io.quorate.server.ratis.log;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown when a Raft log segment or metadata file is corrupt. */
public final class LogDamagedException extends IOException {
  private static final long serialVersionUID = 1;

  private final String file;
  private final long offset;

  public LogDamagedException(Path file, long offset, String reason) {
    super("%s is damaged at byte %d: %s".formatted(file, offset, reason));
    this.file = file.toString();
    this.offset = offset;
  }

  public String file() {
    return file;
  }

  /** Returns the file offset of the first invalid byte. */
  public long offset() {
    return offset;
  }
}
