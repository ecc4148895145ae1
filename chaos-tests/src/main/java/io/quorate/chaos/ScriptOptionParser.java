package io.quorate.chaos;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Parses the {@code --name value} options of the scripts in {@code chaos-tests/lab}. */
final class ScriptOptionParser {
  private ScriptOptionParser() {}

  /**
   * Returns the option values by name. Exits with status 2 if an option is unknown or has no value.
   */
  static Map<String, String> parse(String[] arguments, List<String> known) {
    Map<String, String> options = new TreeMap<>();
    for (var i = 0; i + 1 < arguments.length; i += 2) {
      options.put(arguments[i], arguments[i + 1]);
    }
    if (arguments.length % 2 != 0 || !known.containsAll(options.keySet())) {
      System.err.println(
          "invalid arguments: " + Arrays.toString(arguments) + "; valid options: " + known);
      System.exit(2);
    }
    return options;
  }
}
