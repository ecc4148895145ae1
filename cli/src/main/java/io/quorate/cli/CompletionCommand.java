package io.quorate.cli;

import picocli.AutoComplete;
import picocli.CommandLine.Command;

@Command(
    name = "generate-completion",
    description = "Prints a shell completion script for bash and zsh.",
    footer = {"", "Example:", "  source <(quorate generate-completion)"})
final class CompletionCommand extends Subcommand {
  @Override
  public Integer call() {
    output().text(AutoComplete.bash("quorate", spec().root().commandLine()));
    return ExitCode.OK;
  }
}
