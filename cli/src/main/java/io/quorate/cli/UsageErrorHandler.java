package io.quorate.cli;

import io.quorate.text.SpellingSuggestions;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports a usage error on stderr, with a spelling suggestion and the command's synopsis. */
record UsageErrorHandler(Terminal terminal) implements IParameterExceptionHandler {
  /** The commands that users try when they want to change the leader. */
  private static final Pattern LEADER_CHANGE_GUESS =
      Pattern.compile(
          "quorate (switchover|election|leader (transfer|move|trigger|force|fail|kill|isolate))");

  @Override
  public int handleParseException(ParameterException e, String[] args) {
    var command = e.getCommandLine();
    var message = String.valueOf(e.getMessage());
    if (e instanceof UnmatchedArgumentException unmatched) {
      var word = unmatched.getUnmatched().getFirst();
      var owner = findOptionOwner(command, word, args);
      message =
          owner.isPresent()
              ? "%s must come after '%s'".formatted(word, owner.get().getCommandName())
              : describeUnmatched(unmatched);
      command = owner.orElse(command);
    }
    if (requestsJson(args)) {
      CommandFailure.usage(message).report(terminal, true);
      return ExitCode.USAGE;
    }
    terminal.err().println("quorate: " + message);
    if (command.getCommand() instanceof CommandGroup) {
      command.usage(command.getErr());
    } else {
      command.getErr().print(command.getHelp().fullSynopsis());
      command
          .getErr()
          .println("Run '" + command.getCommandSpec().qualifiedName() + " --help' for details.");
    }
    return ExitCode.USAGE;
  }

  /** Returns the subcommand in {@code args} that has an option which its parent lacks. */
  private static Optional<CommandLine> findOptionOwner(
      CommandLine parent, String option, String[] args) {
    var name = option.split("=", 2)[0];
    var command = parent;
    for (var word : args) {
      command = command.getSubcommands().getOrDefault(word, command);
    }
    return command.getCommandSpec().optionsMap().containsKey(name) && !command.equals(parent)
        ? Optional.of(command)
        : Optional.empty();
  }

  /** Returns a message that names the first unrecognized argument and suggests a correction. */
  private static String describeUnmatched(UnmatchedArgumentException e) {
    var spec = e.getCommandLine().getCommandSpec();
    var word = e.getUnmatched().getFirst();
    if (word.startsWith("-")) {
      var names = spec.options().stream().flatMap(option -> Arrays.stream(option.names())).toList();
      return "unknown option " + word + SpellingSuggestions.hint(word, names);
    }
    if (spec.subcommands().isEmpty()) return "unexpected argument '" + word + "'";
    var message = "'" + spec.qualifiedName() + "' has no subcommand '" + word + "'";
    if (LEADER_CHANGE_GUESS.matcher(spec.qualifiedName() + " " + word).matches()) {
      return message
          + "; use 'quorate leader step-down' for a planned handover, or 'quorate leader elect' to"
          + " cause an election";
    }
    return message
        + suggestNested(spec, word)
            .orElseGet(() -> SpellingSuggestions.hint(word, spec.subcommands().keySet()));
  }

  /**
   * Returns a hint such as {@code ; did you mean 'quorate kv put'?} if the unrecognized word is the
   * name of a nested subcommand, as when the user omits {@code kv}.
   */
  private static Optional<String> suggestNested(CommandSpec spec, String word) {
    return spec.subcommands().values().stream()
        .map(CommandLine::getCommandSpec)
        .filter(group -> group.subcommands().containsKey(word))
        .map(group -> "; did you mean '" + group.qualifiedName() + " " + word + "'?")
        .findFirst();
  }

  // Scan the raw arguments, because parsing may have failed before it reached --output.
  private static boolean requestsJson(String[] args) {
    var words = Arrays.asList(args);
    for (var name : List.of("-o", "--output")) {
      var index = words.indexOf(name);
      if (index >= 0 && index + 1 < args.length && words.get(index + 1).equalsIgnoreCase("json"))
        return true;
      if (words.contains(name + "=json")) return true;
    }
    return words.contains("-ojson");
  }
}
