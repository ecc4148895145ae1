package io.quorate.cli;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** Implements {@code quorate shell}, which runs many commands in one process. */
@Command(
    name = "shell",
    description = {
      "Runs multiple commands in one process.",
      "Enter one command per line, without the leading 'quorate'.",
      "On a terminal, the shell offers history and tab completion, and continues after a failed"
          + " command. Type exit or press Ctrl-D to quit.",
      "When reading from a pipe, the shell stops at the first failed command and returns its exit"
          + " code.",
      "Use quotes or \\ to preserve spaces, and # to start a comment. Global options, such as"
          + " --endpoints and --cacert, apply to all commands."
    },
    footer = {
      "",
      "Examples:",
      "  quorate shell",
      "  printf 'kv put a 1\\nkv put b \"2 3\"\\n' | quorate shell"
    })
final class ShellCommand extends Subcommand {
  private static final String PROMPT = "quorate> ";

  @Override
  public Integer call() throws IOException {
    if (terminal().interactive()) {
      try (var editor = new LineEditor(Main.commandLine(terminal()).getCommandSpec())) {
        for (var line = editor.readLine(PROMPT); line != null; line = editor.readLine(PROMPT)) {
          if (run(line) < 0) break;
        }
      }
      return ExitCode.OK;
    }
    var number = 0L;
    for (var line = readLine(); line != null; line = readLine()) {
      number++;
      var code = run(line);
      if (code < 0) break;
      if (code != ExitCode.OK) {
        output().note("quorate: line " + number + " failed; the remaining lines were skipped");
        return code;
      }
    }
    return ExitCode.OK;
  }

  /** Runs one line and returns its exit code, or a negative value if the shell should exit. */
  private int run(String line) {
    List<String> words;
    try {
      words = words(line);
    } catch (IllegalArgumentException e) {
      terminal().err().println("quorate: " + e.getMessage());
      return ExitCode.USAGE;
    }
    if (words.isEmpty()) return ExitCode.OK;
    if (words.equals(List.of("exit")) || words.equals(List.of("quit"))) return -1;
    return Main.run(terminal(), root().withInheritedOptions(words).toArray(String[]::new));
  }

  private @Nullable String readLine() throws IOException {
    // Read byte by byte, because the rest of stdin may be input for the command itself.
    var line = new ByteArrayOutputStream();
    var in = terminal().in();
    var next = in.read();
    if (next < 0) return null;
    for (; next >= 0 && next != '\n'; next = in.read()) line.write(next);
    return line.toString(StandardCharsets.UTF_8);
  }

  /** Splits a line into words like a Unix shell, but without variable or glob expansion. */
  static List<String> words(String line) {
    var words = new ArrayList<String>();
    var word = new StringBuilder();
    // This flag is needed because a quoted word can be empty.
    var inWord = false;
    var quote = '\0';
    for (var i = 0; i < line.length(); i++) {
      var c = line.charAt(i);
      if (quote != '\0' && c == quote) {
        quote = '\0';
      } else if (c == '\\' && quote != '\'' && i + 1 < line.length()) {
        word.append(line.charAt(++i));
        inWord = true;
      } else if (quote != '\0') {
        word.append(c);
      } else if (c == '"' || c == '\'') {
        quote = c;
        inWord = true;
      } else if (Character.isWhitespace(c)) {
        if (inWord) words.add(word.toString());
        word.setLength(0);
        inWord = false;
      } else if (c == '#' && !inWord) {
        break;
      } else {
        word.append(c);
        inWord = true;
      }
    }
    if (quote != '\0') throw new IllegalArgumentException("unterminated quote: " + quote);
    if (inWord) words.add(word.toString());
    return words;
  }
}
