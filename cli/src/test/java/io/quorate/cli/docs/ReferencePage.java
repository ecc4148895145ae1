package io.quorate.cli.docs;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * A page in docs/reference that is partly generated from the code. The text between {@code <!--
 * generated: NAME -->} and {@code <!-- end generated -->} is generated; the rest is written by
 * hand.
 */
public final class ReferencePage {
  private static final String UPDATE = "quorate.updateDocs";

  /** Matches a code span (group 1), or a character that Markdown would interpret outside one. */
  private static final Pattern MARKUP = Pattern.compile("(`[^`]*`)|[<*$]");

  private final Path file;
  private String text;

  public ReferencePage(String name) throws IOException {
    file = Path.of("..", "docs", "reference", name);
    text = Files.readString(file);
  }

  /** Replaces the content of a generated section. */
  public ReferencePage section(String name, String content) {
    var marker = "<!-- generated: " + name + " -->\n";
    var start = text.indexOf(marker);
    var end = text.indexOf("<!-- end generated -->", start);
    assertTrue(start >= 0 && end > start, file + " has no generated section named " + name);
    text =
        text.substring(0, start) + marker + "\n" + content.strip() + "\n\n" + text.substring(end);
    return this;
  }

  /** Applies a change to the whole page. */
  public ReferencePage edit(UnaryOperator<String> change) {
    text = change.apply(text);
    return this;
  }

  public boolean contains(String fragment) {
    return text.contains(fragment);
  }

  /**
   * Fails the test if the page on disk differs from the generated content. If {@code
   * -Dquorate.updateDocs=true} is set, rewrites the page instead.
   */
  public void verify() throws IOException {
    if (Boolean.getBoolean(UPDATE)) Files.writeString(file, text);
    assertIterableEquals(
        text.lines().toList(),
        Files.readAllLines(file),
        file + " is out of date; run this test with -D" + UPDATE + "=true");
  }

  /** Formats a Markdown table whose cells are plain text with code spans. */
  public static String table(List<List<String>> rows, String... headers) {
    return row(List.of(headers))
        + "|---".repeat(headers.length)
        + "|\n"
        + rows.stream().map(ReferencePage::row).collect(joining());
  }

  private static String row(List<String> cells) {
    return cells.stream()
        .map(cell -> escape(cell).replace("|", "\\|"))
        .collect(joining(" | ", "| ", " |\n"));
  }

  /** Escapes plain text for Markdown, leaving code spans intact. */
  static String escape(String plain) {
    return MARKUP.matcher(plain).replaceAll(match -> match.group(1) != null ? "$0" : "\\\\$0");
  }
}
