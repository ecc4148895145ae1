package io.quorate.server.transport.http;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The response to a health probe: status 200 if the probe passes, or 503 with the reason if it
 * fails.
 */
sealed interface ProbeReply extends HttpReply.WithStatus {
  @Nullable String reason();

  @Override
  default int status() {
    return reason() == null ? 200 : 503;
  }

  record Live(boolean live, @Nullable String reason) implements ProbeReply {
    static Live of(Optional<String> failureReason) {
      return new Live(failureReason.isEmpty(), failureReason.orElse(null));
    }
  }

  record Ready(boolean ready, @Nullable String reason) implements ProbeReply {
    static Ready of(Optional<String> failureReason) {
      return new Ready(failureReason.isEmpty(), failureReason.orElse(null));
    }
  }

  record Writable(boolean writable, @Nullable String reason) implements ProbeReply {
    static Writable of(Optional<String> failureReason) {
      return new Writable(failureReason.isEmpty(), failureReason.orElse(null));
    }
  }
}
