package io.quorate.server.security;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats the arguments of a {@code quorate} command that an operator can paste into a shell. */
public final class CommandText {
  /** Stands for the command of a request whose arguments the node does not know. */
  public static final String UNKNOWN = "COMMAND";

  private CommandText() {}

  /** Joins the words, and quotes those that a POSIX shell would interpret. Omits empty words. */
  public static String of(String... words) {
    return Stream.of(words)
        .filter(word -> !word.isEmpty())
        .map(CommandText::quote)
        .collect(Collectors.joining(" "));
  }

  /** Returns an argument as a POSIX shell needs it. */
  public static String quote(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
