package io.quorate.cli;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** {@code quorate shell}: many commands in one process. */
@Command(
    name = "shell",
    description = {
      "Runs commands that are written without 'quorate', one a line, in one process.",
      "At a terminal: a prompt with a history, where Tab completes commands and options; exit or"
          + " Ctrl-D ends it, a failure does not.",
      "From a pipe: the first failure ends it, with that command's exit code.",
      "Quotes and \\ keep blanks, as in a shell; # begins a comment. --endpoints is for all"
          + " commands."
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
    var inside = inside();
    if (terminal().interactive()) {
      try (var editor = new LineEditor(Main.commandLine(inside).getCommandSpec())) {
        for (var line = editor.next(PROMPT); line != null; line = editor.next(PROMPT)) {
          if (run(inside, line) < 0) break;
        }
      }
      return ExitCode.DONE;
    }
    var number = 0L;
    for (var line = next(); line != null; line = next()) {
      number++;
      var code = run(inside, line);
      if (code < 0) break;
      if (code != ExitCode.DONE) {
        output().note("quorate: line " + number + " failed; the lines after it were not run");
        return code;
      }
    }
    return ExitCode.DONE;
  }

  private Terminal inside() {
    var environment = new HashMap<>(terminal().environment());
    root()
        .givenEndpoints()
        .ifPresent(
            all -> environment.put(QuorateCommand.ENDPOINTS_VARIABLE, String.join(",", all)));
    return new Terminal(
        terminal().in(), terminal().out(), terminal().err(), environment, terminal().interactive());
  }

  /** The command's exit code; negative when there shall be no more commands. */
  private int run(Terminal inside, String line) {
    List<String> words;
    try {
      words = words(line);
    } catch (IllegalArgumentException e) {
      inside.err().println("quorate: " + e.getMessage());
      return ExitCode.USAGE;
    }
    if (words.isEmpty()) return ExitCode.DONE;
    if (words.equals(List.of("exit")) || words.equals(List.of("quit"))) return -1;
    return Main.run(inside, root().handDown(words).toArray(String[]::new));
  }

  private @Nullable String next() throws IOException {
    // Byte by byte: what follows the line may be for the command itself, as in a shell.
    var line = new ByteArrayOutputStream();
    var in = terminal().in();
    var next = in.read();
    if (next < 0) return null;
    for (; next >= 0 && next != '\n'; next = in.read()) line.write(next);
    return line.toString(StandardCharsets.UTF_8);
  }

  /** Splits a line as a shell does, without its variables and patterns. */
  static List<String> words(String line) {
    var words = new ArrayList<String>();
    var word = new StringBuilder();
    var open = false; // a word has begun, perhaps an empty one
    var quote = '\0';
    for (var i = 0; i < line.length(); i++) {
      var each = line.charAt(i);
      if (quote != '\0' && each == quote) {
        quote = '\0';
      } else if (each == '\\' && quote != '\'' && i + 1 < line.length()) {
        word.append(line.charAt(++i));
        open = true;
      } else if (quote != '\0') {
        word.append(each);
      } else if (each == '"' || each == '\'') {
        quote = each;
        open = true;
      } else if (Character.isWhitespace(each)) {
        if (open) words.add(word.toString());
        word.setLength(0);
        open = false;
      } else if (each == '#' && !open) {
        break;
      } else {
        word.append(each);
        open = true;
      }
    }
    if (quote != '\0') throw new IllegalArgumentException("the line has an open " + quote);
    if (open) words.add(word.toString());
    return words;
  }
}
