package io.quorate.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jline.reader.Candidate;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Reads lines from an interactive terminal, with history and tab completion of commands and
 * options.
 */
final class LineEditor implements AutoCloseable {
  private final org.jline.terminal.Terminal terminal;
  private final LineReader reader;

  LineEditor(CommandSpec commands) throws IOException {
    // Probing for grapheme clusters would discard the input that was typed ahead.
    terminal = TerminalBuilder.builder().system(true).dumb(true).graphemeCluster(false).build();
    reader =
        LineReaderBuilder.builder()
            .terminal(terminal)
            .completer((in, line, candidates) ->
                completions(commands, line.words(), line.wordIndex())
                    .forEach(word -> candidates.add(new Candidate(word))))
            // Disable history expansion, so that "!" in a key or value is taken literally.
            .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
            .build();
  }

  /**
   * Reads the next line. Returns null at the end of input, and an empty string if the user discards
   * the line with Ctrl-C.
   */
  @Nullable String readLine(String prompt) {
    try {
      return reader.readLine(prompt);
    } catch (UserInterruptException givenUp) {
      return "";
    } catch (EndOfFileException e) {
      return null;
    }
  }

  /** Returns the completion candidates for the word at the given index. */
  static List<String> completions(CommandSpec commands, List<String> words, int index) {
    var found = new ArrayList<CharSequence>();
    AutoComplete.complete(commands, words.toArray(String[]::new), index, 0, 0, found);
    return found.stream().map(CharSequence::toString).toList();
  }

  @Override
  public void close() throws IOException {
    terminal.close();
  }
}
