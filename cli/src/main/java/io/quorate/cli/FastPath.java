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
 * The everyday forms of {@code kv get}, {@code kv put}, {@code status} and {@code version}, read
 * without picocli: to learn a verb's options by reflection takes longer than to run it. Whatever is
 * written in another way, wrong usage too, is left to picocli, which fills the same verbs.
 */
final class FastPath {
  /** The verb cannot go on without picocli, and nothing was sent yet. */
  static final class Unfit extends RuntimeException {
    private static final long serialVersionUID = 1;

    Unfit() {
      super("only picocli can tell", null, false, false);
    }
  }

  private final List<String> words = new ArrayList<>();
  private Output.@Nullable Format format;
  private @Nullable String endpoints;
  private @Nullable Duration timeout;

  private FastPath() {}

  /** The verb that is meant, ready to be called; empty when picocli has to read the line. */
  static Optional<Subcommand> read(Terminal terminal, String... args) {
    var form = new FastPath();
    for (var i = 0; i < args.length; i++) {
      if (args[i].isEmpty()) return Optional.empty();
      if (!args[i].startsWith("-")) form.words.add(args[i]);
      else if (++i == args.length || !form.set(args[i - 1], args[i])) return Optional.empty();
    }
    var verb = form.verb();
    verb.ifPresent(
        each ->
            each.under(new QuorateCommand(terminal, form.format, form.endpoints, form.timeout)));
    return verb;
  }

  /** False when it is no option that every verb has, is given twice, or has a wrong value. */
  private boolean set(String option, String value) {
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
        timeout = Durations.parse(value).filter(Duration::isPositive).orElse(null);
        yield first && timeout != null;
      }
      default -> false;
    };
  }

  private Optional<Subcommand> verb() {
    var noun = words.isEmpty() ? "" : words.getFirst();
    var kv = noun.equals("kv") && words.size() > 2 ? words.get(1) : "";
    return switch (words.size()) {
      case 1 ->
          switch (noun) {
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
