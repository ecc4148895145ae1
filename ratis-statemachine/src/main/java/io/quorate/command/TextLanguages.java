package io.quorate.command;

import io.quorate.proto.v1.Collection;
import java.util.List;

/** The languages whose words full-text search can stem. */
public final class TextLanguages {
  public static final List<String> ALL =
      List.of(
          ("arabic armenian basque bengali bulgarian catalan czech danish dutch english estonian"
               + " finnish french german greek hindi hungarian indonesian italian latvian"
               + " lithuanian norwegian portuguese romanian russian serbian spanish swedish tamil"
               + " turkish")
              .split(" ", -1));

  private TextLanguages() {}

  static void check(Collection collection) {
    String language = collection.getLanguage();
    if (!language.isEmpty() && !ALL.contains(language)) {
      throw new InvalidCommandException(
          "language \"%.64s\" is not supported; omit it for language-neutral search, or use one of: %s"
              .formatted(language, String.join(", ", ALL)));
    }
    if (!language.isEmpty() && collection.getTextFieldsCount() == 0) {
      throw new InvalidCommandException(
          "collection "
              + collection.getName()
              + " has no text fields, so it cannot have a language");
    }
  }
}
