package io.quorate.cli.output;

import java.util.Locale;

/** Formats sizes with binary units, such as {@code 512 B} or {@code 1.5 MiB}. */
public final class SizeFormat {
  private SizeFormat() {}

  public static String of(long bytes) {
    if (bytes < 1024) return bytes + " B";
    int power = (63 - Long.numberOfLeadingZeros(bytes)) / 10;
    return String.format(
        Locale.ROOT, "%.1f %ciB", bytes / Math.pow(1024, power), "KMGTPE".charAt(power - 1));
  }
}
