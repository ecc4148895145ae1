package io.quorate.cli;

import io.quorate.cli.cluster.StatusCommand;
import io.quorate.cli.data.KvCommand;
import io.quorate.cli.output.Output;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Parses the most common forms of {@code kv get}, {@code kv put}, {@code status} and {@code
 * version} without picocli, because discovering a command's options by reflection takes longer than
 * running the command. Any other command line, including an invalid one, is left to picocli, which
 * populates the same command classes.
 */
final class FastCommandParser {
  /**
   * Thrown when a command that was created by the fast parser needs a picocli feature. No request
   * has been sent at that point, so the caller can safely parse the command line again with picocli
   * and rerun the command.
   */
  static final class FallbackException extends RuntimeException {
    private static final long serialVersionUID = 1;

    FallbackException() {
      super("the command must be parsed by picocli", null, false, false);
    }
  }

  private final List<String> words = new ArrayList<>();
  private Output.@Nullable Format format;
  private @Nullable String endpoints;
  private @Nullable Duration timeout;

  private FastCommandParser() {}

  /** Returns the command, ready to run, or empty if picocli must parse the command line. */
  static Optional<Subcommand> parse(Terminal terminal, String... args) {
    var parser = new FastCommandParser();
    for (var i = 0; i < args.length; i++) {
      if (args[i].isEmpty()) return Optional.empty();
      if (!args[i].startsWith("-")) parser.words.add(args[i]);
      else if (++i == args.length || !parser.setOption(args[i - 1], args[i]))
        return Optional.empty();
    }
    var command = parser.command();
    command.ifPresent(subcommand ->
        subcommand.setRoot(
            new QuorateCommand(terminal, parser.format, parser.endpoints, parser.timeout)));
    return command;
  }

  /**
   * Sets a global option. Returns false if the option is not a global option, was already given, or
   * has an invalid value.
   */
  private boolean setOption(String option, String value) {
    if (value.isEmpty()) return false;
    return switch (option) {
      case "-o", "--output" -> {
        var first = format == null;
        format =
            switch (value.toLowerCase(Locale.ROOT)) {
              case "json" -> Output.Format.JSON;
              case "table" -> Output.Format.TABLE;
              default -> null;
            };
        yield first && format != null;
      }
      case "--endpoints" -> {
        var first = endpoints == null;
        endpoints = value;
        yield first;
      }
      case "--timeout" -> {
        var first = timeout == null;
        timeout = NumberArguments.parseDuration(value).filter(Duration::isPositive).orElse(null);
        yield first && timeout != null && timeout.toMillis() <= NumberArguments.DAY_MS;
      }
      default -> false;
    };
  }

  private Optional<Subcommand> command() {
    var firstWord = words.isEmpty() ? "" : words.getFirst();
    var kv = firstWord.equals("kv") && words.size() > 2 ? words.get(1) : "";
    return switch (words.size()) {
      case 1 ->
          switch (firstWord) {
            case "status" -> Optional.of(new StatusCommand());
            case "version" -> Optional.of(new VersionCommand());
            default -> Optional.empty();
          };
      case 3 -> kv.equals("get") ? Optional.of(KvCommand.get(words.get(2))) : Optional.empty();
      case 4 ->
          kv.equals("put")
              ? Optional.of(KvCommand.put(words.get(2), words.get(3)))
              : Optional.empty();
      default -> Optional.empty();
    };
  }
}
