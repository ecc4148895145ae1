package io.quorate.harness.text;

/** The tool as its user calls it: {@code ./quorate} in a source tree, which is on no path. */
public final class ToolName {
  /** For hints that are copied into a shell. */
  public static final String NAME = System.getProperty("quorate.command", "quorate");

  private ToolName() {}
}
