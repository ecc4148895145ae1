package io.quorate.client;

import io.quorate.text.SpellingSuggestions;
import java.util.Collection;

/**
 * Creates the exception for an unrecognized option name or value, with a "did you mean" suggestion
 * of the closest valid name.
 */
final class UnknownNameErrors {
  private UnknownNameErrors() {}

  static IllegalArgumentException exception(String kind, String found, Collection<String> valid) {
    var suggestion =
        SpellingSuggestions.closest(found, valid)
            .map(name -> "did you mean \"" + name + "\"? ")
            .orElse("");
    return new IllegalArgumentException(
        "unknown %s \"%s\"; %svalid: %s"
            .formatted(kind, found, suggestion, String.join(", ", valid)));
  }
}
