package io.quorate.cli.backup;

import io.quorate.cli.Durations;
import io.quorate.cli.Terminal;
import io.quorate.cli.output.ProgressLine;
import io.quorate.server.backup.ProgressListener;
import java.time.Duration;
import java.util.Locale;

/** What a long backup or restore does, and how long that will still take. */
public final class BackupProgress implements ProgressListener, AutoCloseable {
  private static final double MIB = 1 << 20;

  private final ProgressLine line;
  private String doing = "";
  private long total;
  private long from;
  private long since;

  public BackupProgress(Terminal terminal) {
    line = new ProgressLine(terminal, this::text);
  }

  @Override
  public void at(String what, long done, long of) {
    if (!what.equals(doing)) {
      doing = what;
      from = done;
      since = System.nanoTime();
    }
    total = of;
    line.show(done);
  }

  private String text(long done) {
    if (total == 0) return done == 0 ? doing : "%,d %s".formatted(done, doing);
    var text = "%s: %s of %s".formatted(doing, size(done), size(total));
    if (done <= from) return text;
    var left = (double) (System.nanoTime() - since) / (done - from) * (total - done);
    return text
        + ", %s left".formatted(Durations.text(Duration.ofSeconds((long) (left / 1e9) + 1)));
  }

  /** As people read it. */
  static String size(long bytes) {
    return String.format(Locale.ROOT, "%.1f MiB", bytes / MIB);
  }

  /** For the result, which takes its place. */
  void clear() {
    line.close();
  }

  @Override
  public void close() {
    clear();
  }
}
