package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.QuorateException;
import io.quorate.harness.HarnessException;
import io.quorate.server.api.ExceptionMessages;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine;

/**
 * The entry point of the CLI. Parses the command line, runs one command, and converts any exception
 * into an error message and an exit code.
 */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    System.exit(runProcess(ArgumentDecoder.utf8(args)));
  }

  /**
   * Runs one command line on the standard streams of this process and returns its {@link ExitCode}.
   */
  public static int runProcess(String... line) {
    // Search the arguments for "server" first, so that other commands skip the slow initialization
    // of the subcommand registry.
    var server =
        List.of(line).contains("server") && "server".equals(SubcommandRegistry.firstWord(line));
    if (!server) QuietLogging.install();
    return run(Terminal.ofProcess(), line);
  }

  /** Runs one command line and returns its {@link ExitCode}. */
  public static int run(Terminal terminal, String... args) {
    var command = FastCommandParser.parse(terminal, args);
    var code = command.isPresent() ? call(command.get(), terminal, args) : parse(terminal, args);
    // checkError() also flushes stdout, so it detects a failure to write buffered output.
    if (terminal.out().checkError() && code == ExitCode.OK) {
      terminal.err().println("quorate: failed to write all output to stdout");
      return ExitCode.FAILED;
    }
    return code;
  }

  private static int call(Subcommand command, Terminal terminal, String... args) {
    try {
      return command.call();
    } catch (FastCommandParser.FallbackException e) {
      return parse(terminal, args);
    } catch (Exception e) {
      return reportFailure(e, terminal, command.output().json(), args);
    }
  }

  /**
   * Parses and runs a command line with picocli, which supports all options and reports usage
   * errors.
   */
  static int parse(Terminal terminal, String... args) {
    return commandLine(terminal, args).execute(args);
  }

  /** Returns the parser for the arguments. Without arguments, it includes every subcommand. */
  public static CommandLine commandLine(Terminal terminal, String... args) {
    var root = new QuorateCommand(terminal);
    var line = new CommandLine(root);
    SubcommandRegistry.addTo(line, args);
    return IntegerConverters.addTo(line)
        .setCaseInsensitiveEnumValuesAllowed(true)
        // Treat an argument such as @home as a value, not as the name of an argument file.
        .setExpandAtFiles(false)
        .setUsageHelpWidth(100)
        .setExecutionStrategy(new EmptyArgumentCheck())
        .setOut(new PrintWriter(terminal.out(), true, UTF_8))
        .setErr(new PrintWriter(terminal.err(), true, UTF_8))
        .setParameterExceptionHandler(new UsageErrorHandler(terminal))
        .setExecutionExceptionHandler(
            (e, command, parsed) -> reportFailure(e, terminal, root.output().json(), args));
  }

  private static int reportFailure(
      Throwable thrown, Terminal terminal, boolean json, String... args) {
    var failure =
        switch (cause(thrown)) {
          case CommandFailure known -> known;
          case QuorateException e -> CommandFailure.of(e);
          case HarnessException e -> CommandFailure.of(e);
          case java.nio.file.NoSuchFileException e ->
              CommandFailure.of(ExitCode.USAGE, "NO_SUCH_FILE", "no such file: " + e.getFile());
          case io.quorate.server.api.RequestException e -> CommandFailure.of(e);
          case io.quorate.server.api.StartupException e ->
              CommandFailure.refused(String.valueOf(e.getMessage()));
          case io.quorate.server.backup.repository.RepositoryLockedException e ->
              CommandFailure.refused(String.valueOf(e.getMessage()));
          case io.quorate.store.StorageException e ->
              CommandFailure.failed(String.valueOf(e.getMessage()));
          case io.quorate.server.config.ConfigException e ->
              CommandFailure.of(ExitCode.USAGE, "CONFIG", String.valueOf(e.getMessage()));
          case IllegalArgumentException e -> CommandFailure.usage(String.valueOf(e.getMessage()));
          case java.nio.file.AccessDeniedException e ->
              CommandFailure.failed("permission denied: " + e.getFile());
          case java.io.IOException e -> CommandFailure.failed(ExceptionMessages.of(e));
          case Throwable bug -> {
            bug.printStackTrace(terminal.err());
            yield CommandFailure.failed("internal error, please report this as a bug: " + bug);
          }
        };
    failure.report(terminal, json, args);
    return failure.exitCode();
  }

  private static Throwable cause(Throwable thrown) {
    var wrapped = thrown instanceof ExecutionException || thrown instanceof CompletionException;
    return wrapped && thrown.getCause() != null ? cause(thrown.getCause()) : thrown;
  }
}
