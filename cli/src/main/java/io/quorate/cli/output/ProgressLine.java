package io.quorate.cli.output;

import io.quorate.cli.Terminal;
import java.util.function.LongFunction;

/**
 * A progress indicator that redraws one line on stderr. Prints nothing unless the terminal is
 * interactive.
 */
public final class ProgressLine implements AutoCloseable {
  private static final long INTERVAL_NANOS = 200_000_000;
  private static final String CLEAR = "\r\u001b[K";

  private final Terminal terminal;
  private final LongFunction<String> text;
  private long drawnAt = System.nanoTime();
  private boolean drawn;

  public ProgressLine(Terminal terminal, LongFunction<String> text) {
    this.terminal = terminal;
    this.text = text;
  }

  public void show(long count) {
    if (!terminal.interactive() || System.nanoTime() - drawnAt < INTERVAL_NANOS) return;
    drawnAt = System.nanoTime();
    drawn = true;
    terminal.err().print(CLEAR + text.apply(count));
    terminal.err().flush();
  }

  @Override
  public void close() {
    if (drawn) {
      terminal.err().print(CLEAR);
      terminal.err().flush();
    }
  }
}
