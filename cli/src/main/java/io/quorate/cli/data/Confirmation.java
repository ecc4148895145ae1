package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Asks somebody at the terminal before data is lost. */
final class Confirmation {
  private Confirmation() {}

  /** Returns after "yes"; anything else, and nobody there to ask, is a refusal. */
  static void ask(Terminal terminal, String consequence) throws IOException {
    if (!terminal.interactive()) throw refused(consequence + " Add --yes if you mean it.");
    terminal.err().print(consequence + " Type yes to go on: ");
    terminal.err().flush();
    if (!line(terminal).strip().equals("yes")) throw refused("nothing was deleted");
  }

  // Byte by byte: what follows the line is for others.
  private static String line(Terminal terminal) throws IOException {
    var line = new ByteArrayOutputStream();
    for (var next = terminal.in().read(); next >= 0 && next != '\n'; next = terminal.in().read())
      line.write(next);
    return line.toString(StandardCharsets.UTF_8);
  }

  private static CommandFailure refused(String message) {
    return CommandFailure.of(ExitCode.REFUSED, "REFUSED", message);
  }
}
