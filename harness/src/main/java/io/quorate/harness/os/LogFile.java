package io.quorate.harness.os;

import java.io.BufferedReader;
import java.io.FileReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.regex.Pattern;

/** The log file of a node, which contains its output across all restarts. */
public record LogFile(Path path) {
  /** Matches errors in the server's log and fatal errors printed by the JVM. */
  private static final Pattern ERROR =
      Pattern.compile(
          "\\bERROR\\b|^Exception in thread|^# A fatal error has been detected"
              + "|^Terminating due to java.lang.OutOfMemoryError");

  public List<String> lines() {
    try {
      return Files.exists(path)
          ? new String(Files.readAllBytes(path), StandardCharsets.UTF_8).lines().toList()
          : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the last {@code count} lines, without loading the whole file into memory. */
  public String tail(int count) {
    if (!Files.exists(path)) return "";
    var last = new ArrayDeque<String>();
    // Unlike Files.lines, this reader replaces malformed input instead of failing.
    try (var reader = new BufferedReader(new FileReader(path.toFile(), StandardCharsets.UTF_8))) {
      for (var line = reader.readLine(); line != null; line = reader.readLine()) {
        last.addLast(line);
        if (last.size() > count) last.removeFirst();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return String.join("\n", last);
  }

  public boolean contains(String text) {
    return count(text) > 0;
  }

  /** Returns the number of lines that contain {@code text}. */
  public long count(String text) {
    return lines().stream().filter(line -> line.contains(text)).count();
  }

  /**
   * Asserts that the log contains no errors other than those matching an {@code allowed} pattern.
   *
   * @param node the node name to use in the failure message
   * @throws AssertionError if the log contains unexpected errors; the message quotes all of them
   */
  public void requireNoErrors(String node, List<Pattern> allowed) {
    var errors =
        lines().stream()
            .filter(line -> ERROR.matcher(line).find())
            .filter(line -> allowed.stream().noneMatch(pattern -> pattern.matcher(line).find()))
            .toList();
    if (!errors.isEmpty()) {
      throw new AssertionError(
          node + " logged " + errors.size() + " errors: " + String.join("\n", errors));
    }
  }
}
