package io.quorate.cli;

import io.quorate.cli.output.Output;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalCluster;
import io.quorate.server.api.InRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
    customSynopsis = "quorate COMMAND [OPTIONS]",
    commandListHeading = "",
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
  private static final Path DEFAULT_DATA = Path.of(".quorate");
  private static final String ENDPOINTS_VARIABLE = "QUORATE_ENDPOINTS";
  private static final String REGION_VARIABLE = "QUORATE_REGION";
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
        "The nodes' gRPC addresses, each with an optional http:// or https:// prefix. One"
            + " reachable node is enough.",
        "Default: $" + ENDPOINTS_VARIABLE + " if set, otherwise the ports of a local cluster."
      })
  private @Nullable String endpoints;

  @Option(
      names = "--data",
      scope = ScopeType.INHERIT,
      paramLabel = "DIR",
      description =
          "Directory of the local cluster (default: .quorate in the working directory). If it is"
              + " given, client commands take their endpoints and certificates from it.")
  private @Nullable Path data;

  @Option(
      names = "--region",
      scope = ScopeType.INHERIT,
      paramLabel = "REGION",
      description =
          "Reads from members and mirrors with this node.region, if possible (default: $"
              + REGION_VARIABLE
              + ").")
  private @Nullable String region;

  @Mixin private SecurityOptions security = new SecurityOptions();

  @Option(
      names = "--timeout",
      scope = ScopeType.INHERIT,
      paramLabel = "DURATION",
      description =
          "Timeout for each request, including retries, such as 500ms or 1m (default: 5s, unless"
              + " the command's description states another).")
  @InRange(max = NumberArguments.DAY_MS)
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

  @Option(
      names = "--completion",
      description = "Prints a completion script for bash and zsh: source <(quorate --completion)")
  private boolean completion;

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

  @Override
  public void run() {
    if (completion) output().text(AutoComplete.bash("quorate", Main.commandLine(terminal)));
    else super.run();
  }

  public Terminal terminal() {
    return terminal;
  }

  public Output output() {
    return new Output(terminal, format == null ? Output.Format.TABLE : format);
  }

  /** Returns the directory of the local cluster, which may not exist. */
  public Path dataDirectory() {
    return (data == null ? DEFAULT_DATA : data).toAbsolutePath().normalize();
  }

  /** Returns whether {@code --data} was specified. */
  public boolean hasDataOption() {
    return data != null;
  }

  /** Returns whether {@code --tls} was specified. */
  public boolean hasTlsOption() {
    return security.tls();
  }

  /**
   * Returns the endpoints to connect to. They come from the first of: {@code --endpoints}, {@code
   * --data}, {@code QUORATE_ENDPOINTS}, a secured local cluster in the default directory, and the
   * default ports.
   */
  public List<String> endpoints() {
    if (endpoints == null && data != null) {
      try {
        return LocalCluster.open(dataDirectory(), terminal.environment()).endpoints();
      } catch (IOException e) {
        throw CommandFailure.failed("cannot read the cluster in " + dataDirectory() + ": " + e);
      }
    }
    return explicitEndpoints()
        .or(() -> securedLocalCluster().map(ClusterFile::endpoints))
        .orElseGet(() -> split(DEFAULT_ENDPOINTS));
  }

  /**
   * Returns the endpoints from {@code --endpoints} or {@code QUORATE_ENDPOINTS}, or empty if
   * neither is set.
   */
  public Optional<List<String>> explicitEndpoints() {
    return endpointsText().map(QuorateCommand::split);
  }

  private Optional<String> endpointsText() {
    var given = endpoints != null ? endpoints : terminal.environment().get(ENDPOINTS_VARIABLE);
    if (given != null && given.replace(',', ' ').isBlank()) {
      throw CommandFailure.usage(
          (endpoints != null ? "--endpoints" : ENDPOINTS_VARIABLE)
              + " is empty; set it to HOST:PORT,… or unset it to use the default endpoints");
    }
    return Optional.ofNullable(given);
  }

  /** Accepts {@code http://} and {@code https://} before {@code HOST:PORT}, as etcdctl does. */
  private static List<String> split(String text) {
    return Arrays.stream(text.split(","))
        .map(String::strip)
        .map(each -> each.contains("://") ? each.replaceAll("^https?://|/$", "") : each)
        .toList();
  }

  /**
   * Returns the local cluster if it was created with {@code up --tls}. Without {@code --data}, a
   * stopped cluster is ignored, because another cluster may now use its ports.
   */
  private Optional<ClusterFile> securedLocalCluster() {
    // This check is much cheaper than parsing cluster.json, which plaintext commands never need.
    if (!Files.isDirectory(ClusterFile.certificatesIn(dataDirectory()).path())) {
      return Optional.empty();
    }
    try {
      return ClusterFile.load(dataDirectory())
          .filter(ClusterFile::tls)
          .filter(
              file -> data != null || file.allNodes().stream().anyMatch(node -> node.pid() != 0));
    } catch (IOException e) {
      throw CommandFailure.failed("cannot read the cluster in " + dataDirectory() + ": " + e);
    }
  }

  /**
   * Returns a builder with the endpoints, region, timeout, TLS options and credentials of this
   * command.
   */
  public QuorateClientBuilder clientBuilder() {
    return clientBuilder(endpoints());
  }

  /**
   * Returns a builder for the given endpoints. The certificates of a local cluster are used only if
   * all the endpoints belong to it.
   */
  public QuorateClientBuilder clientBuilder(List<String> addresses) {
    var builder = QuorateClient.builder().endpoints(addresses).timeout(timeout());
    builder.region(
        region != null ? region : terminal.environment().getOrDefault(REGION_VARIABLE, ""));
    var selected = security(addresses);
    selected.tls().ifPresent(builder::tls);
    selected.tokenFile().ifPresent(builder::tokenFile);
    return builder;
  }

  /** Returns the TLS options and credentials for the endpoints of this command. */
  public ConnectionSecurity security() {
    return security(endpoints());
  }

  private ConnectionSecurity security(List<String> addresses) {
    var https =
        explicitEndpoints().equals(Optional.of(addresses))
            && endpointsText().orElse("").contains("https://");
    var local =
        securedLocalCluster().filter(file -> file.owns(addresses)).flatMap(ClusterFile::adminTls);
    return security.resolve(terminal.environment(), https, local);
  }

  /** Returns the options that were specified to select a cluster and authenticate, with values. */
  Map<String, List<String>> connectionOptions() {
    var options = new LinkedHashMap<String, List<String>>();
    if (endpoints != null) options.put("--endpoints", List.of(endpoints));
    if (data != null) options.put("--data", List.of(data.toString()));
    if (region != null) options.put("--region", List.of(region));
    if (security.tls()) options.put("--tls", List.of());
    security.files().forEach((option, file) -> options.put(option, List.of(file.toString())));
    return options;
  }

  public Duration timeout() {
    return timeoutOr(DEFAULT_TIMEOUT);
  }

  /**
   * Prepends this command's global options to a command line entered in {@code quorate shell}. An
   * option that the command line already contains is not added.
   */
  List<String> withInheritedOptions(List<String> words) {
    var all = new ArrayList<String>();
    if (format != null && !words.contains("-o") && !words.contains("--output")) {
      all.addAll(List.of("-o", format.name()));
    }
    if (timeout != null && !words.contains("--timeout")) {
      all.addAll(List.of("--timeout", timeout.toMillis() + "ms"));
    }
    connectionOptions()
        .forEach((option, values) -> {
          if (words.stream().noneMatch(w -> w.equals(option) || w.startsWith(option + "="))) {
            all.add(option);
            all.addAll(values);
          }
        });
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
