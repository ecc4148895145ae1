package io.quorate.harness.text;

/**
 * Holds the command name with which the user invoked the CLI, so that hints can be copied into a
 * shell. In a source checkout, the name is {@code ./quorate}, because the script is not on the
 * {@code PATH}.
 */
public final class CliCommandName {
  /** The command name to use in hints that users copy into a shell. */
  public static final String NAME = System.getProperty("quorate.command", "quorate");

  private CliCommandName() {}
}
