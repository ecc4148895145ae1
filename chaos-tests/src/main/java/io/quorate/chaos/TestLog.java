package io.quorate.chaos;

import com.google.errorprone.annotations.FormatMethod;
import java.util.Locale;

/** Prints test progress to the build output, such as measurements, seeds and skipped checks. */
public final class TestLog {
  private TestLog() {}

  @FormatMethod
  public static void line(String format, Object... values) {
    System.out.println("[chaos] " + String.format(Locale.ROOT, format, values));
  }
}
