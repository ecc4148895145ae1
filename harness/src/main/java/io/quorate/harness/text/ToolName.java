package io.quorate.harness.text;

/**
 * Holds the name that the user invoked the CLI with. In a source tree this is {@code ./quorate},
 * which is not on the {@code PATH}.
 */
public final class ToolName {
  /** The command name to use in hints that users copy into a shell. */
  public static final String NAME = System.getProperty("quorate.command", "quorate");

  private ToolName() {}
}
