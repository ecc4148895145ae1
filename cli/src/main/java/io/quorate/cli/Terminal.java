package io.quorate.cli;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * The standard streams and environment variables that a command uses. Tests substitute in-memory
 * streams and their own variables.
 *
 * @param interactiveCheck a check for whether the terminal is interactive, evaluated lazily because
 *     it is slow
 */
public record Terminal(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    BooleanSupplier interactiveCheck) {

  public Terminal(
      InputStream in,
      PrintStream out,
      PrintStream err,
      Map<String, String> environment,
      boolean interactive) {
    this(in, out, err, environment, () -> interactive);
  }

  /**
   * Returns whether a user is at the terminal, so that the command may show progress and prompt for
   * confirmation.
   */
  public boolean interactive() {
    return interactiveCheck.getAsBoolean();
  }

  /** Flushes stdout, and throws an exception if any write to it has failed. */
  public void checkOut() throws IOException {
    if (out.checkError()) {
      var cause = out instanceof StandardOutput standard ? standard.failure() : null;
      throw new IOException(
          "cannot write to stdout" + (cause == null ? "" : ": " + cause.getMessage()), cause);
    }
  }

  /**
   * Returns the terminal of this process. Output is UTF-8 regardless of the locale, so that values
   * are printed exactly as they were stored.
   */
  static Terminal ofProcess() {
    return new Terminal(
        System.in,
        new StandardOutput(new FileOutputStream(FileDescriptor.out)),
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
        System.getenv(),
        Terminal::hasConsole);
  }

  // The null check is needed because System.console() can return null in JDK 25 and later.
  @SuppressWarnings("SystemConsoleNull")
  private static boolean hasConsole() {
    var console = System.console();
    return console != null && console.isTerminal();
  }
}
