package io.quorate.cli;

import io.quorate.cli.output.Output;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The root {@code quorate} command. It declares the global options, which may appear before or
 * after the name of any subcommand.
 */
@Command(
    name = "quorate",
    description = "A replicated key-value store that reports the cause and impact of failures.",
    subcommandsRepeatable = false,
    synopsisSubcommandLabel = "COMMAND",
    commandListHeading = "%nCommands:%n",
    versionProvider = VersionCommand.class,
    footer = {
      "",
      "Exit codes:",
      "  0  Success.",
      "  1  The command failed.",
      "  2  Invalid usage.",
      "  3  The cluster is unhealthy or unreachable; nothing was applied.",
      "  4  The outcome is unknown, or the write concern was not met.",
      "  5  A safety check rejected the command.",
      "",
      "Example:",
      "  quorate up && quorate kv put user:1 Ada && quorate kv get user:1"
    })
public final class QuorateCommand extends CommandGroup {
  static final String ENDPOINTS_VARIABLE = "QUORATE_ENDPOINTS";
  private static final String DEFAULT_ENDPOINTS = "127.0.0.1:7400,127.0.0.1:7410,127.0.0.1:7420";
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

  private final Terminal terminal;

  // These options declare no default values. If they did, picocli would overwrite a value given
  // before the subcommand name with the default when it parses the subcommand.
  @Option(
      names = {"-o", "--output"},
      scope = ScopeType.INHERIT,
      paramLabel = "table|json",
      description = "Output format (default: table).")
  private Output.@Nullable Format format;

  @Option(
      names = "--endpoints",
      scope = ScopeType.INHERIT,
      paramLabel = "HOST:PORT,…",
      description = {
        "Node addresses, each with an optional http:// prefix. One reachable node is enough.",
        "Default: $" + ENDPOINTS_VARIABLE + " if set, otherwise the ports of a local cluster."
      })
  private @Nullable String endpoints;

  @Option(
      names = "--timeout",
      scope = ScopeType.INHERIT,
      converter = DurationConverter.class,
      paramLabel = "DURATION",
      description =
          "Timeout for each request, including retries, such as 500ms or 1m (default: 5s, unless"
              + " the command's description states another).")
  private @Nullable Duration timeout;

  @Option(
      names = {"-h", "--help"},
      scope = ScopeType.INHERIT,
      usageHelp = true,
      description = "Shows this help.")
  // The field is never read, because picocli handles this option itself.
  @SuppressWarnings("UnusedVariable")
  private boolean help;

  @Option(
      names = {"-V", "--version"},
      versionHelp = true,
      description = "Shows the version.")
  // The field is never read, because picocli handles this option itself.
  @SuppressWarnings("UnusedVariable")
  private boolean version;

  QuorateCommand(Terminal terminal) {
    this(terminal, null, null, null);
  }

  /**
   * Creates a root command whose options are already parsed. A null value means that the option was
   * not specified.
   */
  QuorateCommand(
      Terminal terminal,
      Output.@Nullable Format format,
      @Nullable String endpoints,
      @Nullable Duration timeout) {
    this.terminal = terminal;
    this.format = format;
    this.endpoints = endpoints;
    this.timeout = timeout;
  }

  public Terminal terminal() {
    return terminal;
  }

  public Output output() {
    return new Output(terminal, format == null ? Output.Format.TABLE : format);
  }

  public List<String> endpoints() {
    return explicitEndpoints().orElseGet(() -> split(DEFAULT_ENDPOINTS));
  }

  /**
   * Returns the endpoints from {@code --endpoints} or {@code QUORATE_ENDPOINTS}, or empty if
   * neither is set.
   */
  public Optional<List<String>> explicitEndpoints() {
    var given = endpoints != null ? endpoints : terminal.environment().get(ENDPOINTS_VARIABLE);
    if (given != null && given.isBlank()) {
      throw CommandFailure.of(
          ExitCode.USAGE,
          "USAGE",
          ENDPOINTS_VARIABLE
              + " is empty; set it to HOST:PORT,… or unset it to use the default endpoints");
    }
    return Optional.ofNullable(given).map(QuorateCommand::split);
  }

  private static List<String> split(String text) {
    return Arrays.stream(text.split(",")).map(QuorateCommand::hostAndPort).toList();
  }

  /** Accepts {@code http://HOST:PORT} as well as {@code HOST:PORT}, as etcdctl does. */
  private static String hostAndPort(String endpoint) {
    var text = endpoint.strip();
    return text.startsWith("http://") ? text.replaceAll("^http://|/$", "") : text;
  }

  public Duration timeout() {
    return timeoutOr(DEFAULT_TIMEOUT);
  }

  /**
   * Prepends this command's {@code --output} and {@code --timeout} options to a command line
   * entered in {@code quorate shell}. An option that the command line already contains is not
   * added.
   */
  List<String> withInheritedOptions(List<String> words) {
    var all = new ArrayList<String>();
    if (format != null && !words.contains("-o") && !words.contains("--output")) {
      all.addAll(List.of("-o", format.name()));
    }
    if (timeout != null && !words.contains("--timeout")) {
      all.addAll(List.of("--timeout", timeout.toMillis() + "ms"));
    }
    all.addAll(words);
    return all;
  }

  /**
   * Returns {@code --timeout}, or the given default if the option was not specified. Used by
   * long-running commands.
   */
  public Duration timeoutOr(Duration defaultTimeout) {
    return timeout == null ? defaultTimeout : timeout;
  }
}
