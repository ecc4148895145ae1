package io.quorate.cli.output;

import io.quorate.cli.Terminal;
import java.time.Duration;

/**
 * Shows the progress of a job that may run for hours: as a {@link ProgressLine} on a terminal, and
 * otherwise as one line on stderr every 30 seconds. Thread-safe.
 */
public final class ProgressLog implements AutoCloseable {
  private static final long INTERVAL_NANOS = Duration.ofSeconds(30).toNanos();

  private final Terminal terminal;
  private final ProgressLine line;
  private String status = "";
  private long loggedAt = System.nanoTime();

  public ProgressLog(Terminal terminal) {
    this.terminal = terminal;
    this.line = new ProgressLine(terminal, _ -> status);
  }

  public synchronized void show(String text) {
    status = text;
    line.show(0);
    if (!terminal.interactive() && System.nanoTime() - loggedAt >= INTERVAL_NANOS) note(text);
  }

  /** Prints a line that remains. */
  public synchronized void note(String text) {
    loggedAt = System.nanoTime();
    line.close();
    terminal.err().println(text);
  }

  @Override
  public synchronized void close() {
    line.close();
  }
}
