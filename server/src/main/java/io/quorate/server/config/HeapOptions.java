package io.quorate.server.config;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the heap size in the JVM options that the operator has set in environment variables. Asking
 * a JVM instead would delay startup, and would run the agents that the options name.
 */
final class HeapOptions {
  /** The variables in the order in which the JVM applies them. The last option takes effect. */
  private static final List<String> VARIABLES =
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "QUORATE_JVM_OPTS");

  private static final String SIZE = "(\\d{1,18})([kKmMgGtT]?)";
  private static final Pattern MAX_HEAP = Pattern.compile("(?:-Xmx|-XX:MaxHeapSize=)" + SIZE);
  private static final Pattern MAX_RAM = Pattern.compile("-XX:MaxRAM=" + SIZE);
  private static final Pattern MAX_RAM_PERCENTAGE =
      Pattern.compile("-XX:MaxRAMPercentage=(\\d+\\.?\\d*)");
  private static final double DEFAULT_RAM_PERCENTAGE = 25;

  private final List<String> options;

  HeapOptions(Map<String, String> environment) {
    options =
        VARIABLES.stream()
            .flatMap(name -> Stream.of(environment.getOrDefault(name, "").split("\\s+")))
            .toList();
  }

  /** Returns whether an option determines the maximum heap size. */
  boolean setsMaximum() {
    return Stream.of(MAX_HEAP, MAX_RAM, MAX_RAM_PERCENTAGE)
        .anyMatch(option -> last(option).isPresent());
  }

  /** Returns the maximum heap size, which the JVM may round up to its heap alignment. */
  long maxBytes(LongSupplier availableBytes) {
    return size(MAX_HEAP).orElseGet(() -> shareOf(size(MAX_RAM).orElseGet(availableBytes::getAsLong)));
  }

  private long shareOf(long ramBytes) {
    double percentage =
        last(MAX_RAM_PERCENTAGE)
            .map(option -> Double.parseDouble(option.group(1)))
            .orElse(DEFAULT_RAM_PERCENTAGE);
    return ((long) (ramBytes * percentage / 100) >> 20) << 20;
  }

  private Optional<Long> size(Pattern option) {
    return last(option).map(HeapOptions::bytes);
  }

  private static long bytes(Matcher size) {
    String unit = size.group(2).toLowerCase(Locale.ROOT);
    // An empty unit has index 0.
    return Long.parseLong(size.group(1)) << (10 * " kmgt".indexOf(unit));
  }

  private Optional<Matcher> last(Pattern option) {
    return options.reversed().stream().map(option::matcher).filter(Matcher::matches).findFirst();
  }
}
