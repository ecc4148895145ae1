package io.quorate.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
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
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "QUORATE_JVM_OPTS", "_JAVA_OPTIONS");

  /** Matches a comment, or an option that may contain quoted parts. */
  private static final Pattern TOKEN = Pattern.compile("#.*|(?:\"[^\"]*\"|'[^']*'|[^\\s\"']+)++");

  private static final String SIZE = "(\\d{1,18})([kKmMgGtT]?)";
  private static final Pattern MAX_HEAP = Pattern.compile("(?:-Xmx|-XX:MaxHeapSize=)" + SIZE);
  private static final Pattern INITIAL_HEAP =
      Pattern.compile("(?:-Xms|-XX:InitialHeapSize=)" + SIZE);
  private static final Pattern MIN_HEAP = Pattern.compile("(?:-Xms|-XX:MinHeapSize=)" + SIZE);
  private static final Pattern MAX_RAM = Pattern.compile("-XX:MaxRAM=" + SIZE);
  private static final Pattern MAX_RAM_PERCENTAGE =
      Pattern.compile("-XX:MaxRAMPercentage=(\\d+\\.?\\d*)");
  private static final double DEFAULT_RAM_PERCENTAGE = 25;

  private final List<String> options;

  HeapOptions(Map<String, String> environment) {
    options =
        VARIABLES.stream()
            .flatMap(name -> split(environment.getOrDefault(name, "")))
            .flatMap(option -> expand("@", option))
            .flatMap(option -> expand("-XX:VMOptionsFile=", option))
            .toList();
  }

  private static Stream<String> split(String text) {
    return TOKEN.matcher(text).results().map(token -> token.group().replaceAll("[\"']", ""));
  }

  /** Replaces an option that consists of {@code prefix} and a path with the file's options. */
  private static Stream<String> expand(String prefix, String option) {
    if (!option.startsWith(prefix)) {
      return Stream.of(option);
    }
    try {
      Path file = Path.of(option.substring(prefix.length()));
      // Reading a pipe here would leave nothing for the server's JVM to read.
      return Files.isRegularFile(file) ? split(Files.readString(file, ISO_8859_1)) : Stream.empty();
    } catch (IOException | InvalidPathException e) {
      // The server's JVM reports a file that it cannot read.
      return Stream.empty();
    }
  }

  /** Returns the larger of the initial and the minimum heap size, or 0 if no option sets either. */
  long initialBytes() {
    return Math.max(size(INITIAL_HEAP).orElse(0L), size(MIN_HEAP).orElse(0L));
  }

  /** Returns whether an option determines the maximum heap size. */
  boolean setsMaximum() {
    return Stream.of(MAX_HEAP, MAX_RAM, MAX_RAM_PERCENTAGE)
        .anyMatch(option -> last(option).isPresent());
  }

  /** Returns the maximum heap size, which the JVM may round up to its heap alignment. */
  long maxBytes(LongSupplier availableBytes) {
    return size(MAX_HEAP)
        .orElseGet(() -> shareOf(size(MAX_RAM).orElseGet(availableBytes::getAsLong)));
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
