package io.quorate.bench.measurement;

import com.google.errorprone.annotations.FormatMethod;
import java.io.PrintStream;
import java.util.Locale;

/** Prints progress messages and warnings to standard error, separately from the results. */
public final class ProgressLog {
  private static final String SEPARATOR = "*".repeat(80);

  private ProgressLog() {}

  /**
   * Reserves standard output for the results and returns it. Anything else that is written to
   * {@code System.out}, for example by other stores' clients, goes to standard error from now on.
   */
  public static PrintStream reserveStdout() {
    var output = System.out;
    System.setOut(System.err);
    return output;
  }

  @FormatMethod
  public static void line(String format, Object... values) {
    System.err.println(String.format(Locale.ROOT, format, values));
  }

  @FormatMethod
  public static void warn(String format, Object... values) {
    System.err.println(SEPARATOR);
    System.err.println(String.format(Locale.ROOT, format, values));
    System.err.println(SEPARATOR);
  }
}
