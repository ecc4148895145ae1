package io.quorate.server.request.watch;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Counts the events and errors of a node's watches. Thread-safe. */
final class WatchStats {
  final LongAdder events = new LongAdder();

  private final Map<ErrorCode, LongAdder> errors =
      Map.of(
          ErrorCode.CURSOR_EXPIRED, new LongAdder(),
          ErrorCode.ROLLED_BACK, new LongAdder(),
          ErrorCode.OVERLOADED, new LongAdder(),
          ErrorCode.UNAVAILABLE, new LongAdder());

  void count(RequestException error) {
    LongAdder counter = errors.get(error.error().getCode());
    if (counter != null) {
      counter.increment();
    }
  }

  Map<String, LongSupplier> errors() {
    return errors.entrySet().stream()
        .collect(
            Collectors.toMap(
                entry -> entry.getKey().name().toLowerCase(Locale.ROOT),
                entry -> entry.getValue()::sum));
  }
}
