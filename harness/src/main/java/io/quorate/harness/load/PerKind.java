package io.quorate.harness.load;

import java.util.function.Function;
import java.util.function.Supplier;

/** Holds one value for each {@link OperationKind}. */
record PerKind<T>(T put, T get) {
  static <T> PerKind<T> create(Supplier<T> factory) {
    return new PerKind<>(factory.get(), factory.get());
  }

  T of(OperationKind kind) {
    return switch (kind) {
      case PUT -> put;
      case GET -> get;
    };
  }

  <R> PerKind<R> map(Function<T, R> mapper) {
    return new PerKind<>(mapper.apply(put), mapper.apply(get));
  }
}
