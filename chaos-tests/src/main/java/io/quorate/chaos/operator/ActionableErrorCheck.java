package io.quorate.chaos.operator;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The error output of a failed command or of a node that refused to start. Checks that the output
 * tells the operator what is wrong and how to fix it.
 */
record ActionableErrorCheck(String source, List<String> lines) {
  /**
   * Matches the part of an error message that names what is wrong: a setting, option, directory,
   * port or node.
   */
  private static final Pattern SUBJECT =
      Pattern.compile(
          "\\b(cluster|members|preset|insecure|[a-z]+\\.[a-z_]+)\\b|--[a-z]|/[\\w.-]+/|:\\d{4,5}\\b"
              + "|<[A-Z]+>|\\bn\\d\\b");

  /** Matches the words in an error message that suggest a remedy or state what was expected. */
  private static final Pattern REMEDY =
      Pattern.compile(
          "\\b(add|choose|correct|delete|did you mean|expected|free|give|is listed twice|mount|must"
              + "|needs|put back|remove|restore|set|start|stop|use|waiting for|waits)\\b",
          Pattern.CASE_INSENSITIVE);

  ActionableErrorCheck {
    lines = List.copyOf(lines);
  }

  /** Returns the reasons why the message is not actionable, or an empty list if it is. */
  List<String> violations() {
    var text = String.join("\n", lines);
    if (lines.stream().anyMatch(line -> line.startsWith("\tat "))) {
      return List.of(source + " failed with a stack trace:\n" + text);
    }
    if (!SUBJECT.matcher(text).find() || !REMEDY.matcher(text).find()) {
      return List.of(source + " failed without naming the problem and a remedy:\n" + text);
    }
    return List.of();
  }
}
