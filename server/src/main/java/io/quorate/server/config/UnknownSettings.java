package io.quorate.server.config;

import io.quorate.text.SpellingSuggestions;
import java.util.Collection;
import java.util.regex.Pattern;

/** Suggests corrections for unknown configuration keys and environment variables. */
final class UnknownSettings {
  private static final Pattern TLS = Pattern.compile("(?i)(^|[._])(m?tls|ssl)([._]|$)");

  private UnknownSettings() {}

  /** Returns text to append to the error message, or an empty string if there is no advice. */
  static String advice(String name, Collection<String> known) {
    if (TLS.matcher(name).find()) {
      return "; TLS is not supported yet";
    }
    return SpellingSuggestions.closest(name, known)
        .map(near -> "; did you mean " + near + "?")
        .orElse("");
  }
}
