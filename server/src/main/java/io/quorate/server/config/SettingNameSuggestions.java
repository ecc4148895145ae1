package io.quorate.server.config;

import io.quorate.text.SpellingSuggestions;
import java.util.Collection;
import java.util.regex.Pattern;

/** Suggests corrections for unknown configuration keys and environment variables. */
final class SettingNameSuggestions {
  private static final Pattern TLS = Pattern.compile("(?i)(^|[._])(m?tls|ssl)([._]|$)");

  private SettingNameSuggestions() {}

  /**
   * Returns a hint to append to an "unknown setting" error, such as the closest known name, or an
   * empty string if there is no hint.
   */
  static String advice(String name, Collection<String> known) {
    if (TLS.matcher(name).find()) {
      return "; TLS is not supported yet";
    }
    return SpellingSuggestions.closest(name, known)
        .map(near -> "; did you mean " + near + "?")
        .orElse("");
  }
}
