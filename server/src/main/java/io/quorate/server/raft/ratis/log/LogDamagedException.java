package io.quorate.server.raft.ratis.log;

import java.io.IOException;
import java.nio.file.Path;

/** A log segment or a metadata file does not contain what was written to it. */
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

  /** Of the first byte that makes no sense. */
  public long offset() {
    return offset;
  }
}
