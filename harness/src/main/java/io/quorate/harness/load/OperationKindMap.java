package io.quorate.harness.load;

import java.util.function.Function;
import java.util.function.Supplier;

/** Holds one value for each {@link OperationKind}. */
record OperationKindMap<T>(T put, T get) {
  static <T> OperationKindMap<T> create(Supplier<T> factory) {
    return new OperationKindMap<>(factory.get(), factory.get());
  }

  T of(OperationKind kind) {
    return switch (kind) {
      case PUT -> put;
      case GET -> get;
    };
  }

  <R> OperationKindMap<R> map(Function<T, R> mapper) {
    return new OperationKindMap<>(mapper.apply(put), mapper.apply(get));
  }
}
