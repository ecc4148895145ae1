package io.quorate.harness.load;

import java.util.function.Function;
import java.util.function.Supplier;

/** Holds one value for each {@link OperationKind}. */
record PerOperationKind<T>(T put, T get) {
  static <T> PerOperationKind<T> create(Supplier<T> factory) {
    return new PerOperationKind<>(factory.get(), factory.get());
  }

  T of(OperationKind kind) {
    return switch (kind) {
      case PUT -> put;
      case GET -> get;
    };
  }

  <R> PerOperationKind<R> map(Function<T, R> mapper) {
    return new PerOperationKind<>(mapper.apply(put), mapper.apply(get));
  }
}
