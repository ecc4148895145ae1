package io.quorate.cli;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Base class for commands that only group subcommands, such as {@code kv}, {@code node} and {@code
 * quorate} itself. Running one without a subcommand is a usage error.
 */
public abstract class CommandGroup implements Runnable {
  @Spec
  // This field needs no initializer, because picocli injects it.
  @SuppressWarnings("NullAway.Init")
  private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "'"
            + spec.qualifiedName()
            + "' requires a subcommand: "
            + String.join(", ", spec.subcommands().keySet()));
  }
}
