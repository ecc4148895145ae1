package io.quorate.cli.data;

import java.util.Optional;

/**
 * Holds the value of an optional JSON field during parsing. The holder is empty until the parser
 * encounters the field.
 */
final class OptionalJsonField<T> {
  private Optional<T> value = Optional.empty();

  Optional<T> get() {
    return value;
  }

  void set(T found) {
    value = Optional.of(found);
  }
}
