package io.quorate.cli;

import static java.util.regex.Matcher.quoteReplacement;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;

/** Checks that the commands in messages, documentation, scripts and deployment files exist. */
class MentionedCommandsTest {
  private static final Path ROOT = Path.of("..");

  private static final Pattern FILES =
      Pattern.compile(
          ".*\\.(md|sh|ya?ml|tpl|txt|service)|deploy/.*\\.json|(.*/)?src/main/.*\\.(java|js|proto)"
              + "|integrations/python/src/.*\\.py|examples/.*\\.java"
              + "|(bench|deploy)/(.*/)?[\\w-]+|(.*/)?Dockerfile");

  /** The changelog names the commands of earlier versions. */
  private static final Pattern IGNORED =
      Pattern.compile("CHANGELOG\\.md|(.*/)?(target|node_modules|baseline|\\.(?!github)\\w+)/.*");

  /**
   * Matches "quorate" and the following words where a command can start: in a code span, a string
   * or a comment's {@code @code} tag, at the start of a line, or after a word that introduces one.
   * In "quorate will", it is the name of a cluster.
   */
  private static final Pattern MENTION =
      Pattern.compile(
          "(?m)(?:^[ \\t]*|[`'\"(]|\\./|<code>|<pre>"
              + "|(?:@code|[$:|&]|--|[Rr]un|see|exec|await|inside|-u quorate) )"
              + "quorate((?: (?!quorate\\b|will )[\\w<$%.-][^\\s`'\"}<)\\\\,;|&]*)+)");

  private static final Pattern ARRAY = Pattern.compile("\"quorate\"(, \"[^\"]*\")+]");

  private final CommandSpec root =
      Main.commandLine(new Terminal(System.in, System.out, System.err, Map.of(), false))
          .getCommandSpec();

  @Test
  void everyMentionedCommandAndOptionExists() throws IOException {
    var problems = new ArrayList<String>();
    var mentions = 0;
    for (var file : files()) {
      // Join the parts of a Java string or a Javadoc comment that is split over several lines.
      var text = Files.readString(file).replaceAll("\"\\s*\\+ \"", "").replaceAll("\n +\\* ", " ");
      // Join the words of an array such as ["CMD", "quorate", "status"], which containers run.
      text =
          ARRAY.matcher(text).replaceAll(it -> quoteReplacement(it.group().replace("\", \"", " ")));
      if (text.contains("CliCommandName.NAME")) {
        text = text.replaceAll("(?m)(`|^ {4,}|\"  )%(\\d\\$)?s ", "`quorate ");
      }
      for (var mention = MENTION.matcher(text); mention.find(); mentions++) {
        var line = mention.group(1).strip();
        problem(line).ifPresent(it -> problems.add("%s: %s in '%s'".formatted(file, it, line)));
      }
    }
    assertEquals("", String.join("\n", problems));
    assertTrue(mentions > 500, "found only " + mentions + " commands; the files may have moved");
  }

  @Test
  void findsUnknownCommandsAndOptions() {
    assertEquals(Optional.empty(), problem("--timeout 1s leader step-down --to n2"));
    assertEquals(Optional.of("switchover"), problem("switchover n2"));
    assertEquals(Optional.of("transfer"), problem("leader transfer n2"));
    assertEquals(Optional.of("--wait"), problem("leader elect --wait"));
    assertEquals(Optional.of("n2"), problem("failover n2"));
  }

  private static List<Path> files() throws IOException {
    try (var paths = Files.walk(ROOT)) {
      return paths
          .filter(Files::isRegularFile)
          .filter(path -> FILES.matcher(ROOT.relativize(path).toString()).matches())
          .filter(path -> !IGNORED.matcher(ROOT.relativize(path).toString()).matches())
          .toList();
    }
  }

  /** Returns the first word that is no subcommand or option. Prose may follow the command. */
  private Optional<String> problem(String line) {
    var command = root;
    var words = List.of(line.split(" ", -1)).iterator();
    while (words.hasNext()) {
      var word = words.next().replaceFirst("[.:]$", "");
      if (word.equals("--")) break;
      if (word.matches("--?[a-z].*")) {
        var option = command.optionsMap().get(word.split("=", 2)[0]);
        if (option == null) return Optional.of(word);
        if (option.arity().min() > 0 && !word.contains("=") && words.hasNext()) words.next();
      } else if (command.subcommands().containsKey(word)) {
        command = command.subcommands().get(word).getCommandSpec();
      } else if (!command.subcommands().isEmpty()) {
        return word.matches("[a-z][a-z/-]*") ? Optional.of(word) : Optional.empty();
      } else if (command.positionalParameters().isEmpty() && word.matches("[nm]\\d|NODE")) {
        return Optional.of(word);
      }
    }
    return Optional.empty();
  }
}
