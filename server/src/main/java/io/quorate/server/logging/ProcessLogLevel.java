package io.quorate.server.logging;

import io.quorate.server.config.LogLevel;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The log level of a standalone server, which is global like its logging backend. Thread-safe. */
public final class ProcessLogLevel {
  private static volatile @Nullable LogLevel current;

  private ProcessLogLevel() {}

  /** Starts with the level that {@code logback.xml} configures. */
  static void enable() {
    current = LogLevel.INFO;
  }

  /** Returns the level, or empty if the process is not a standalone server. */
  public static Optional<LogLevel> get() {
    return Optional.ofNullable(current);
  }

  /** Changes the level. Does nothing if the process is not a standalone server. */
  public static synchronized void set(LogLevel level) {
    if (current != null && current != level) {
      ServerLogging.setLevel(level);
      current = level;
      LoggerFactory.getLogger(ProcessLogLevel.class).info("the log level is now {}", level);
    }
  }
}
