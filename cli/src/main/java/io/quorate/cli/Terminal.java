package io.quorate.cli;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * What a command is connected to: the three streams and the environment. Tests pass their own.
 *
 * @param watched whether somebody watches; asked only when it matters, since to learn it takes time
 */
public record Terminal(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    BooleanSupplier watched) {

  public Terminal(
      InputStream in,
      PrintStream out,
      PrintStream err,
      Map<String, String> environment,
      boolean interactive) {
    this(in, out, err, environment, () -> interactive);
  }

  /** Whether somebody watches, so that progress is worth drawing and a question may be asked. */
  public boolean interactive() {
    return watched.getAsBoolean();
  }

  /**
   * The process' own. Text is UTF-8 whatever the locale says: values are, and must come out as they
   * went in.
   */
  static Terminal ofProcess() {
    return new Terminal(
        System.in,
        new PrintStream(new FileOutputStream(FileDescriptor.out), false, StandardCharsets.UTF_8),
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
        System.getenv(),
        Terminal::hasConsole);
  }

  @SuppressWarnings(
      "SystemConsoleNull") // it does again since JDK 25, whose default console is the plain one
  private static boolean hasConsole() {
    var console = System.console();
    return console != null && console.isTerminal();
  }
}
