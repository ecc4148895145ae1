package io.quorate.client;

import io.quorate.text.Suggestions;
import java.util.Collection;

/** Errors about unknown names that say which name was probably meant. */
final class Spelling {
  private Spelling() {}

  static IllegalArgumentException unknown(String what, String found, Collection<String> valid) {
    var nearest =
        Suggestions.closest(found, valid).map(name -> "did you mean \"" + name + "\"? ").orElse("");
    return new IllegalArgumentException(
        "unknown %s \"%s\"; %svalid: %s".formatted(what, found, nearest, String.join(", ", valid)));
  }
}
