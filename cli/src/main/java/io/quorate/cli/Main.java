package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING;

import io.quorate.client.QuorateException;
import io.quorate.harness.HarnessException;
import io.quorate.server.ServerArguments;
import io.quorate.server.api.ExceptionMessages;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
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
    if (line.length > 0 && line[0].equals("server")) {
      try {
        var arguments = ServerArguments.parse(List.of(line).subList(1, line.length));
        if (arguments.invalid() == null) {
          return io.quorate.server.Main.run(arguments.file(), arguments.overrides());
        }
      } catch (RuntimeException e) {
        return reportFailure(e, Terminal.ofProcess(), false, line);
      }
    }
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
    try {
      terminal.checkOut();
    } catch (java.io.IOException e) {
      if (code == ExitCode.OK) {
        terminal.err().println("quorate: " + e.getMessage());
        return ExitCode.FAILED;
      }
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
    listCommandsFirst(line);
    line.getHelpSectionMap().put(SECTION_KEY_COMMAND_LIST, SubcommandRegistry::commandList);
    return NumberArguments.addConverters(line)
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

  /** Moves the options to the end of the help of every command that has subcommands. */
  private static void listCommandsFirst(CommandLine command) {
    if (command.getSubcommands().isEmpty()) return;
    var usage = command.getCommandSpec().usageMessage();
    var options = List.of(SECTION_KEY_OPTION_LIST_HEADING, SECTION_KEY_OPTION_LIST);
    var others = usage.sectionKeys().stream().filter(key -> !options.contains(key));
    usage.sectionKeys(Stream.concat(others, options.stream()).toList());
    usage.abbreviateSynopsis(true).optionListHeading("%nGlobal options:%n");
    command.getSubcommands().values().forEach(Main::listCommandsFirst);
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

  /** Decodes the command-line arguments as UTF-8, regardless of the locale. */
  static final class ArgumentDecoder {
    private ArgumentDecoder() {}

    /*
     * In the C locale, which is common in containers and cron jobs, the JVM decodes arguments as
     * ASCII, so other characters are lost before main is called. Keys and values must not depend on
     * the locale, so this method rereads the raw bytes from /proc/self/cmdline.
     */
    static String[] utf8(String[] args) {
      var encoding = System.getProperty("sun.jnu.encoding", "UTF-8");
      if (Charset.forName(encoding).equals(StandardCharsets.UTF_8)) return args;
      try {
        var line =
            new String(Files.readAllBytes(Path.of("/proc/self/cmdline")), StandardCharsets.UTF_8);
        // Each argument ends with a NUL byte, so the last element is empty.
        var all = line.split("\0", -1);
        var end = all.length - 1;
        return end < args.length ? args : Arrays.copyOfRange(all, end - args.length, end);
      } catch (IOException e) {
        // Keep the arguments as the JVM decoded them, because /proc exists only on Linux.
        return args;
      }
    }
  }

  /**
   * Disables logging for every command except {@code server}, along with library features that only
   * benefit long-running processes. Commands print their own messages, so connection events logged
   * by gRPC and Netty would only be noise. Initializing a logging framework also takes longer than
   * many commands take to run.
   */
  static final class QuietLogging {
    // java.util.logging holds loggers weakly. This strong reference keeps the logger and its
    // configured level from being garbage collected.
    private static final Logger GRPC = Logger.getLogger("io.grpc");

    private static final String NETTY = "io.grpc.netty.shaded.io.netty.";

    private QuietLogging() {}

    /**
     * Disables logging and the Netty features that the CLI does not need. Must be called before any
     * logger is created.
     */
    static void install() {
      GRPC.setLevel(Level.OFF);
      System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
      System.setProperty("slf4j.internal.verbosity", "ERROR");
      System.setProperty(NETTY + "jfr.enabled", "false");
      // Skip loading Netty's native transport, because the client uses JDK sockets.
      System.setProperty(NETTY + "transport.noNative", "true");
      System.setProperty(NETTY + "leakDetection.level", "disabled");
    }
  }
}
