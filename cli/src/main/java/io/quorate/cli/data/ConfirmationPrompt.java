package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Prompts the user for confirmation before a destructive operation. */
final class ConfirmationPrompt {
  private ConfirmationPrompt() {}

  /**
   * Returns normally if the user types "yes".
   *
   * @throws CommandFailure if the user types anything else or the terminal is not interactive
   */
  static void require(Terminal terminal, String consequence) throws IOException {
    if (!terminal.interactive()) throw refused(consequence + " Add --yes to confirm.");
    terminal.err().print(consequence + " Type yes to continue: ");
    terminal.err().flush();
    if (!readLine(terminal).strip().equals("yes")) throw refused("nothing was deleted");
  }

  // Reads byte by byte, so that the input after this line remains available to later commands.
  private static String readLine(Terminal terminal) throws IOException {
    var line = new ByteArrayOutputStream();
    for (var next = terminal.in().read(); next >= 0 && next != '\n'; next = terminal.in().read())
      line.write(next);
    return line.toString(StandardCharsets.UTF_8);
  }

  private static CommandFailure refused(String message) {
    return CommandFailure.refused(message);
  }
}
