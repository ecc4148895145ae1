package io.quorate.cli.docs;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates the sections of docs/reference/cli.md from picocli's model of the commands. */
public final class CommandSections {
  /** The number of commands from which an option is described once, instead of with each. */
  private static final int COMMON_OPTION_USES = 4;

  private CommandSections() {}

  /** Returns a list of the top-level commands, with links to their sections. */
  public static String index(CommandSpec root) {
    return subcommands(root)
        .map(command ->
            "- [`%s`](#quorate-%s): %s\n"
                .formatted(
                    command.name(),
                    command.name(),
                    ReferencePage.escape(expand(command.usageMessage().description()[0]))))
        .collect(joining());
  }

  /** Returns a table of the exit codes that the help of the root command lists. */
  public static String exitCodes(CommandSpec root) {
    var rows =
        Arrays.stream(root.usageMessage().footer())
            .filter(line -> line.matches(" +\\d +.*"))
            .map(line -> List.of(line.strip().split(" +", 2)))
            .toList();
    if (rows.isEmpty()) throw new AssertionError("the help of quorate lists no exit codes");
    return ReferencePage.table(rows, "Code", "Meaning");
  }

  /**
   * Returns a Markdown table of the arguments and options that the command itself declares, or an
   * empty string if it declares none.
   */
  public static String arguments(CommandSpec command) {
    return table(ownArguments(command).stream().map(CommandSections::row).toList());
  }

  /**
   * Returns a table of the options that many commands have in common, and a section for each
   * command below {@code root}.
   */
  public static String commands(CommandSpec root) {
    List<List<String>> common =
        descendants(root)
            .flatMap(command -> ownArguments(command).stream())
            .filter(ArgSpec::isOption)
            .collect(groupingBy(CommandSections::row, LinkedHashMap::new, counting()))
            .entrySet()
            .stream()
            .filter(entry -> entry.getValue() >= COMMON_OPTION_USES)
            .map(Map.Entry::getKey)
            .toList();
    return "## Common options\n\nEach command lists those of these options that it accepts.\n\n"
        + table(common)
        + descendants(root).map(command -> section(command, common)).collect(joining());
  }

  private static Stream<CommandSpec> descendants(CommandSpec parent) {
    return subcommands(parent)
        .flatMap(command -> Stream.concat(Stream.of(command), descendants(command)));
  }

  private static List<String> row(ArgSpec argument) {
    var name = argument instanceof OptionSpec option ? usage(option) : argument.paramLabel();
    var description = expand(String.join(" ", argument.description())).replace('\n', ' ');
    return List.of("`" + name + "`", description);
  }

  private static String table(List<List<String>> rows) {
    return rows.isEmpty() ? "" : ReferencePage.table(rows, "Argument", "Description") + "\n";
  }

  private static String section(CommandSpec command, List<List<String>> common) {
    var rows = ownArguments(command).stream().map(CommandSections::row).toList();
    var shared = rows.stream().filter(common::contains).map(List::getFirst).collect(joining(", "));
    var name = command.qualifiedName();
    var aliases = Arrays.stream(command.aliases()).map(alias -> "`" + alias + "`").toList();
    return "%s %s\n\n".formatted("#".repeat(name.split(" ", -1).length), name)
        + "```text\n%s\n```\n\n".formatted(synopsis(command))
        + prose(command.usageMessage().description())
        + (aliases.isEmpty() ? "" : "Alias: " + String.join(", ", aliases) + "\n\n")
        + table(rows.stream().filter(row -> !common.contains(row)).toList())
        + (shared.isEmpty() ? "" : "[Common options](#common-options): " + shared + "\n\n")
        + prose(command.usageMessage().footer());
  }

  private static String synopsis(CommandSpec command) {
    var words = new ArrayList<>(List.of(command.qualifiedName()));
    for (var argument : ownArguments(command)) {
      if (!(argument instanceof OptionSpec option)) {
        var label = argument.paramLabel() + (argument.isMultiValue() ? "..." : "");
        words.add(argument.arity().min() == 0 ? "[" + label + "]" : label);
      } else if (option.required() && option.group() == null) {
        words.add(usage(option));
      }
    }
    if (ownArguments(command).stream().anyMatch(ArgSpec::isOption)) words.add("[OPTIONS]");
    if (!command.subcommands().isEmpty()) words.add("COMMAND");
    return String.join(" ", words);
  }

  private static String usage(OptionSpec option) {
    var names = String.join(", ", option.names());
    return option.arity().max() == 0 ? names : names + " " + option.paramLabel();
  }

  /** Converts help text to Markdown. Each run of indented lines becomes a code block. */
  private static String prose(String[] help) {
    var markdown = new StringBuilder();
    var inCode = false;
    for (var line : expand(String.join("\n", help)).strip().lines().toList()) {
      var isCode = line.startsWith("  ");
      if (isCode != inCode) markdown.append(isCode ? "\n```text\n" : "```\n\n");
      inCode = isCode;
      markdown.append(isCode ? line.substring(2) : ReferencePage.escape(line)).append('\n');
    }
    if (inCode) markdown.append("```\n");
    return markdown.isEmpty() ? "" : markdown.toString().replace("\n\n\n", "\n\n") + "\n";
  }

  /** Expands the format specifiers that picocli allows in help text. */
  private static String expand(String help) {
    return help.replace("%n", "\n").replace("%%", "%");
  }

  private static List<ArgSpec> ownArguments(CommandSpec command) {
    return Stream.<ArgSpec>concat(
            command.positionalParameters().stream(), command.options().stream())
        .filter(argument -> !argument.hidden() && !argument.inherited())
        .toList();
  }

  private static Stream<CommandSpec> subcommands(CommandSpec parent) {
    return parent.subcommands().values().stream()
        // Remove duplicates, because picocli lists a command again for each of its aliases.
        .distinct()
        .map(CommandLine::getCommandSpec)
        .filter(command -> !command.usageMessage().hidden());
  }
}
