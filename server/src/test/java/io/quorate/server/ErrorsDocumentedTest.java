package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that every message that a node logs at ERROR level is explained in docs/errors.md, where
 * an on-call operator will look it up.
 */
class ErrorsDocumentedTest {
  private static final Path ROOT = Path.of("..");

  /**
   * Matches a {@code LOG.error} call. Group 1 is the string literal that starts the message, or
   * null if the message does not start with one.
   */
  private static final Pattern CALL = Pattern.compile("LOG\\s*\\.error\\(\\s*(?:\"([^\"]*)\")?");

  @Test
  void everyLoggedErrorIsDocumented() throws IOException {
    String documentation = Files.readString(ROOT.resolve("docs").resolve("errors.md"));
    List<String> messages = new ArrayList<>();
    for (String module : List.of("server", "ratis-statemachine")) {
      messages.addAll(errors(ROOT.resolve(module).resolve("src").resolve("main")));
    }
    assertFalse(messages.isEmpty(), "found no LOG.error calls; update the pattern");
    List<String> undocumented =
        messages.stream().filter(message -> !documentation.contains("`" + message)).toList();
    assertEquals(List.of(), undocumented);
  }

  /**
   * Returns the logged error messages in the form used by docs/errors.md, with … in place of each
   * value.
   */
  private static List<String> errors(Path sources) throws IOException {
    List<Path> files;
    try (Stream<Path> paths = Files.walk(sources)) {
      files = paths.filter(path -> path.toString().endsWith(".java")).toList();
    }
    List<String> messages = new ArrayList<>();
    for (Path file : files) {
      Matcher calls = CALL.matcher(Files.readString(file));
      while (calls.find()) {
        String message = calls.group(1);
        messages.add(message == null ? file + ": no literal" : message.replace("{}", "…"));
      }
    }
    return messages;
  }
}
