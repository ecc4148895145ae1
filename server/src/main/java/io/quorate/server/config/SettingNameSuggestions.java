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
    return SpellingSuggestions.closest(name, known)
        .map(near -> "; did you mean " + near + "?")
        .orElse(
            TLS.matcher(name).find()
                ? "; TLS is configured with tls.cert_path, tls.key_path and tls.ca_path"
                : "");
  }
}
