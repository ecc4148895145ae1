package io.quorate.e2e.monitoring;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.harness.os.Shell;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the console examples of a Markdown page in one shell and compares their output. In the page,
 * "..." matches any text, and a revision matches any other revision.
 */
public final class ConsoleExamples {
  /** Matches a command with its indented continuation lines, and then its output. */
  private static final Pattern EXAMPLE =
      Pattern.compile("(?m)^\\$ (.*\\n(?: {4}.*\\n)*)((?:(?!\\$ |```).*\\n)*)");

  private static final String SEPARATOR = "--next example--";

  private record Example(String command, String output) {
    /** Returns the shell code. It ends a watch once the expected lines have arrived. */
    String script() {
      var limit = command.startsWith("curl -N ") ? " | head -n " + output.lines().count() : "";
      return command + limit + "\necho " + SEPARATOR + "\n";
    }

    Pattern expected() {
      return Pattern.compile(
          Stream.of(withoutRevisions(output).split("\\.\\.\\.", -1))
              .map(Pattern::quote)
              .collect(joining(".*")),
          Pattern.DOTALL);
    }
  }

  private ConsoleExamples() {}

  public static void verify(String markdown) {
    List<Example> examples =
        EXAMPLE
            .matcher(markdown)
            .results()
            .map(match -> new Example(match.group(1).strip(), match.group(2).strip()))
            .toList();
    assertFalse(examples.isEmpty(), "the page has no examples");
    var script = examples.stream().map(Example::script).collect(joining());
    var silentCurl = "curl() { command curl --silent --max-time 60 \"$@\"; }\n";
    var outputs = Shell.run("bash", "-c", silentCurl + script).split(SEPARATOR, -1);
    assertEquals(examples.size() + 1, outputs.length, String.join("\n", outputs));
    for (var i = 0; i < examples.size(); i++) {
      var example = examples.get(i);
      var actual = outputs[i].strip();
      assertTrue(
          example.expected().matcher(withoutRevisions(actual)).matches(),
          "%s%nshould print%n%s%nbut printed%n%s"
              .formatted(example.command, example.output, actual));
    }
  }

  private static String withoutRevisions(String text) {
    return text.replaceAll("(revision|fencing_token)\":\"[0-9]+\"", "$1");
  }
}
