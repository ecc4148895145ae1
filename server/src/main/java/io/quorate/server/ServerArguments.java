package io.quorate.server;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The options {@code --config FILE} and {@code --set KEY=VALUE}. Parsing them with picocli would
 * take a seventh of a node's startup time.
 *
 * @param invalid the first argument that is not such an option, or null if there is none
 */
public record ServerArguments(
    @Nullable Path file, Map<String, String> overrides, @Nullable String invalid) {
  public static ServerArguments parse(List<String> arguments) {
    Path file = null;
    String invalid = null;
    Map<String, String> overrides = new HashMap<>();
    var remaining = new ArrayDeque<>(arguments);
    while (!remaining.isEmpty()) {
      String argument = remaining.remove();
      String[] option = argument.split("=", 2);
      String value = "";
      if (option[0].equals("--config") || option[0].equals("--set")) {
        value = option.length == 2 ? option[1] : remaining.isEmpty() ? "" : remaining.remove();
      }
      int equals = value.indexOf('=');
      if (option[0].equals("--config")
          && file == null
          && !value.isEmpty()
          && !value.startsWith("-")) {
        file = Path.of(value);
      } else if (option[0].equals("--set") && equals > 0 && !value.startsWith("-")) {
        overrides.put(value.substring(0, equals), value.substring(equals + 1));
      } else if (invalid == null) {
        invalid = argument;
      }
    }
    return new ServerArguments(file, overrides, invalid);
  }
}
