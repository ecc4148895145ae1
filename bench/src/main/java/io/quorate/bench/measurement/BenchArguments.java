package io.quorate.bench.measurement;

import io.quorate.harness.load.KeySpace;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/**
 * Parses the option values that the benchmark scripts share. The methods throw {@link
 * IllegalArgumentException} with a message for the user if a value is invalid.
 */
public final class BenchArguments {
  private static final int MAX_ROUNDS = 1_000;
  private static final int MAX_SECONDS = 3_600;

  /**
   * The directory from which the user invoked the benchmark script. Relative paths in options are
   * resolved against this directory, because the script changes the working directory.
   */
  private static final Path CALLER_DIRECTORY = Path.of(System.getProperty("bench.caller", ""));

  private BenchArguments() {}

  /**
   * Returns the result of {@code parse}. Prints an error and exits with status 2 if the arguments
   * are invalid.
   */
  public static <T> T orExit(String program, Supplier<T> parse) {
    try {
      return parse.get();
    } catch (IllegalArgumentException e) {
      System.err.printf("%s: %s; see %s --help%n", program, e.getMessage(), program);
      System.exit(2);
      throw e;
    }
  }

  public static List<String> list(String value) {
    var items = List.of(value.split(",", -1)).stream().map(String::strip).distinct().toList();
    if (items.contains("")) {
      throw new IllegalArgumentException(
          "expected a comma-separated list without empty items; got \"" + value + "\"");
    }
    return items;
  }

  public static List<BenchmarkCase> rows(String value) {
    return list(value).stream().map(BenchmarkCase::of).toList();
  }

  /** Returns the key counts in ascending order, in which a store can be loaded incrementally. */
  public static List<Integer> keyCounts(String value) {
    return list(value).stream()
        .map(count -> number("--keys", count, 1, KeySpace.MAX_COUNT))
        .sorted()
        .toList();
  }

  public static int rounds(String value) {
    return number("--rounds", value, 1, MAX_ROUNDS);
  }

  public static int seconds(String value) {
    return number("--seconds", value, 1, MAX_SECONDS);
  }

  public static int warmUp(String value) {
    return number("--warm-up", value, 0, MAX_SECONDS);
  }

  public static int number(String option, String value, int min, int max) {
    try {
      var number = Integer.parseInt(value);
      if (number >= min && number <= max) return number;
    } catch (NumberFormatException e) {
      // An invalid number is reported by the exception below.
    }
    throw new IllegalArgumentException(
        "%s must be between %,d and %,d; got \"%s\"".formatted(option, min, max, value));
  }

  public static Path path(String option, String value) {
    if (value.isEmpty()) throw new IllegalArgumentException(option + " requires a path");
    return CALLER_DIRECTORY.resolve(value).toAbsolutePath();
  }

  public static Path file(String option, String value) {
    var file = CALLER_DIRECTORY.resolve(value).toAbsolutePath();
    if (!Files.isRegularFile(file)) {
      throw new IllegalArgumentException(option + " must be an existing file; got " + file);
    }
    return file;
  }

  /**
   * Returns the JSON output file. Checks up front that its directory exists, so that a long run
   * does not fail at the end.
   */
  public static Path json(String value) {
    var file = CALLER_DIRECTORY.resolve(value).toAbsolutePath();
    var directory = file.getParent();
    if (value.isEmpty() || directory == null || !Files.isDirectory(directory)) {
      throw new IllegalArgumentException(
          "--json must be a file in an existing directory; got " + file);
    }
    return file;
  }
}
