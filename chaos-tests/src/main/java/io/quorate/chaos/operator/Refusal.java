package io.quorate.chaos.operator;

import java.util.List;
import java.util.regex.Pattern;

/** What a node or a command said when it did not do what it was asked to. */
record Refusal(String who, List<String> lines) {
  /** A setting, an option, a folder, a port or a node: what the operator can find again. */
  private static final Pattern PLACE =
      Pattern.compile(
          "\\b(cluster|members|preset|insecure|[a-z]+\\.[a-z_]+)\\b|--[a-z]|/[\\w.-]+/|:\\d{4,5}\\b"
              + "|<[A-Z]+>|\\bn\\d\\b");

  /** What to do, or what was expected instead. */
  private static final Pattern NEXT_STEP =
      Pattern.compile(
          "\\b(add|choose|correct|delete|did you mean|expected|free|give|is listed twice|mount|must"
              + "|needs|put back|remove|restore|set|start|stop|use|waiting for|waits)\\b",
          Pattern.CASE_INSENSITIVE);

  Refusal {
    lines = List.copyOf(lines);
  }

  /** What an operator could not act on; empty when all is well. */
  List<String> findings() {
    var text = String.join("\n", lines);
    if (lines.stream().anyMatch(line -> line.startsWith("\tat "))) {
      return List.of(who + " refused with a stack trace:\n" + text);
    }
    if (!PLACE.matcher(text).find() || !NEXT_STEP.matcher(text).find()) {
      return List.of(who + " refused and did not say what is wrong and what to do:\n" + text);
    }
    return List.of();
  }
}
