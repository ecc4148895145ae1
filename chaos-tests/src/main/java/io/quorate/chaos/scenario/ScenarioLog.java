package io.quorate.chaos.scenario;

import com.google.errorprone.annotations.FormatMethod;
import io.quorate.chaos.TestLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Writes a timestamped line for each event of a scenario to the console and to the report file. */
public final class ScenarioLog {
  private final @Nullable String name;
  private final Path file;
  private final long start = System.nanoTime();

  /** Returns a log that prints nothing. */
  public static ScenarioLog inFile(Path file) {
    return new ScenarioLog(null, file);
  }

  ScenarioLog(@Nullable String name, Path file) {
    this.name = name;
    this.file = file;
  }

  @FormatMethod
  public void line(String format, @Nullable Object... values) {
    var text = String.format(Locale.ROOT, format, values);
    var seconds = (System.nanoTime() - start) / 1e9;
    if (name != null) TestLog.line("%s %6.1f s: %s", name, seconds, text);
    try {
      Files.writeString(
          file,
          String.format(
              Locale.ROOT,
              "%s %6.1f s  %s%n",
              Instant.now().truncatedTo(ChronoUnit.MILLIS),
              seconds,
              text),
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
