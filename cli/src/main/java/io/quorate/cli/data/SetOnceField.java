package io.quorate.cli.data;

import java.util.Optional;

/**
 * A mutable holder for an optional value, which a field reader sets while a JSON object is parsed.
 */
final class SetOnceField<T> {
  private Optional<T> value = Optional.empty();

  Optional<T> get() {
    return value;
  }

  void set(T found) {
    value = Optional.of(found);
  }
}
