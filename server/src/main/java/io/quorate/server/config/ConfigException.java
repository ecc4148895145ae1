package io.quorate.server.config;

import java.util.List;

/**
 * Thrown if the configuration is invalid. The message has one line per problem, with the key, the
 * expected and actual values, and the source of the value.
 */
public final class ConfigException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient List<String> problems;

  public ConfigException(List<String> problems) {
    super(String.join("\n", problems));
    this.problems = List.copyOf(problems);
  }

  public List<String> problems() {
    return problems;
  }
}
